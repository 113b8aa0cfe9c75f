#!/bin/sh
# Installs version 1 of the package `sample`, changes its configuration file, and offers version 2 in a repository.
set -eu
repository=/var/local/updates
mkdir -p /root/sample/DEBIAN /root/sample/etc $repository
cd $repository

build() {
    printf '%s\n' 'Package: sample' "Version: $1" 'Architecture: all' 'Maintainer: nobody' 'Description: a patch' \
        >/root/sample/DEBIAN/control
    echo /etc/sample.conf >/root/sample/DEBIAN/conffiles
    echo "version $1" >/root/sample/etc/sample.conf
    dpkg-deb -Znone --build /root/sample sample.deb
}

build 1
dpkg --install sample.deb
echo changed >/etc/sample.conf
build 2
{
    dpkg-deb --field sample.deb
    printf 'Filename: ./sample.deb\nSize: %s\nSHA256: %s\n' "$(stat -c %s sample.deb)" "$(sha256sum sample.deb | cut -d' ' -f1)"
} >Packages
echo "deb [trusted=yes] file:$repository ./" >/etc/apt/sources.list
