# Summarises the output of `cargo test` for tests/run. The variable `status` is cargo's exit status.
#
# A test reports that it is skipped in one of these ways. A reason names packages as "on Debian: apt-get install A B".
#
#     test NAME ... ignored (REASON)              the harnesses of our own
#     test NAME (skipped: REASON) ... ignored
#     skipped: NAME: REASON                       the standard harness, which counts such a test as passed

# Counts a reason, and collects its packages.
function note(reason,    rest, words, count, i) {
    if (!(reason in tests_of)) reasons[++reason_count] = reason
    tests_of[reason]++
    rest = reason
    while (match(rest, /on Debian: apt-get install [a-z0-9.+ -]+/)) {
        count = split(substr(rest, RSTART, RLENGTH), words, " ")
        rest = substr(rest, RSTART + RLENGTH)
        for (i = 5; i <= count; i++) {
            if (!(words[i] in is_listed)) packages = packages " " words[i]
            is_listed[words[i]] = 1
        }
    }
}

# Counts each of the reasons of one test, which " | " separates.
function note_all(text,    parts, count, i) {
    count = split(text, parts, / \| /)
    for (i = 1; i <= count; i++) note(parts[i])
}

{ gsub(/\033\[[0-9;]*m/, "") }

/^ +(Running|Doc-tests) / { program++; names = ""; is_in_list = 0 }

/^test .* \(skipped: .*\) +\.\.\. ignored/ {
    sub(/^[^(]*\(skipped: /, "")
    sub(/\) +\.\.\. ignored.*/, "")
    note_all($0)
    explained++
    next
}

/^test .* \.\.\. ignored[ ,]/ {
    sub(/^test [^.]* \.\.\. ignored,? /, "")
    note_all(/^\(.*\)$/ ? substr($0, 2, length($0) - 2) : $0)
    explained++
    next
}

# The line can follow the unfinished line of a test.
match($0, /(^|\.\.\. |\.|ok)skipped: [A-Za-z0-9_:]+: /) {
    line = substr($0, RSTART)
    sub(/^[^s]*skipped: /, "", line)
    name = substr(line, 1, index(line, ": ") - 1)
    if (!((program, name) in is_skipped)) returned_early++
    is_skipped[program, name] = 1
    if (!((program, line) in is_noted)) note_all(substr(line, length(name) + 3))
    is_noted[program, line] = 1
}

# The last list of this kind has the names of the failed tests.
/^failures:$/ { names = ""; is_in_list = 1; next }
is_in_list && /^    [^ ]/ { names = names "  " $0 "\n"; next }
{ is_in_list = 0 }

/^test result: / { passed += $4; failed += $6; ignored += $8 }

/^error: (doc)?test failed, to rerun pass `/ {
    split($0, quoted, "`")
    if (names == "") { names = "      (the test program ended early)\n"; failed++ }
    failures = failures "  cargo test " quoted[2] "\n" names
    names = ""
}

END {
    print "\n== summary"
    if (ignored > explained) {
        reasons[++reason_count] = "no reason was printed"
        tests_of[reasons[reason_count]] = ignored - explained
    }
    if (reason_count) print "Skipped, by reason:"
    for (i = 1; i <= reason_count; i++) printf "%6d  %s\n", tests_of[reasons[i]], reasons[i]
    if (packages != "") print "These Debian packages enable more tests:\n  apt-get install" packages
    if (failures != "") printf "Failed:\n%s", failures
    if (status != 0 && failures == "") print "cargo ended with status " status " before all tests had run; see above."
    printf "%s: %d passed, %d failed, %d skipped\n", status == 0 ? "ok" : "FAILED", passed - returned_early, failed, ignored + returned_early
}
