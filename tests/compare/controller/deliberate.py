def unexplained(name, found):
    return found
