#!/bin/sh
# new-kernel.sh SYSTEM SUITE: unpacks the User-Mode Linux of a newer suite of Debian, with its C library, into
# SYSTEM/new-kernel, and gives the hosts its modules. Nothing is installed, and this machine's lists of packages stay.
set -eu
system=$(realpath "$1") suite=$2 work=$(mktemp -d)
into=$system/new-kernel
trap 'rm -rf "$work"' EXIT
cd "$work"
mkdir -p lists/partial none
mirror=$(grep -m 1 -o '[a-z]*://[^ ]*' "$system/etc/apt/sources.list.save")
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >sources
apt() {
    apt-get -qq -o Dir::Etc::SourceList="$work/sources" -o Dir::Etc::SourceParts="$work/none" -o Dir::State::Lists="$work/lists" \
        -o Dir::State::Status=/dev/null -o Dir::Cache="$work" -o Acquire::Languages=none -o APT::Sandbox::User=root "$@"
}
apt update
apt download user-mode-linux libc6
rm -rf "$into"
for package in *.deb; do dpkg-deb --extract "$package" "$into"; done
for modules in "$into"/usr/lib/uml/modules/*; do
    release=$(basename "$modules")
    for root in "$system" "$system/original"; do
        rm -rf "${root:?}/lib/modules/$release"
        cp -al "$modules" "$root/lib/modules/"
        chroot "$root" depmod "$release"
    done
done
# The kernel executes itself again at a reboot, so it must find its C library without a wrapper.
libraries=$into/usr/lib/x86_64-linux-gnu
patchelf --set-interpreter "$libraries/ld-linux-x86-64.so.2" --set-rpath "$libraries" "$into/usr/bin/linux.uml"
# The link says that nothing is missing.
ln -s usr/bin/linux.uml "$into/"
echo "the new kernel is Linux $release"
