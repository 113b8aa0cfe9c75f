#!/bin/sh
# Controls the hosts of `kernels shared-storage hosts`.
lab=$(dirname "$0")
request=$*
nap() {
    sleep 0.05
    if [ ! -e "$0" ] || flock --shared --nonblock "$0" true 2>/dev/null; then
        [ "$request" != end ] || exit 0
        echo "the hosts are gone" >&2
        exit 255
    fi
}
case "$request" in
ser[123]" "*)
    shared=$lab/$1/shared job=hand$$
    boot=$(cat "$shared/boot")
    shift
    printf '%s\n' "$*" >"$shared/new-$job" && mv "$shared/new-$job" "$shared/do-$job" || exit
    until [ -e "$shared/end-$job" ]; do
        if [ ! -s "$lab/power/hosts/$(basename "${shared%/*}")" ] || [ "$(cat "$shared/boot")" != "$boot" ]; then
            cat "$shared/out-$job" 2>/dev/null
            echo "the host has no power" >&2
            exit 255
        fi
        nap
    done
    cat "$shared/out-$job"
    exit "$(cat "$shared/end-$job")"
    ;;
"off "ser[123] | "on "ser[123] | "isolate "ser[123] | heal | end)
    echo "$*" >"$lab/request-$$"
    until ln "$lab/request-$$" "$lab/request" 2>/dev/null; do nap; done
    # shellcheck disable=SC3013 # dash has -ef
    while [ "$lab/request" -ef "$lab/request-$$" ]; do nap; done
    rm -f "$lab/request-$$"
    ;;
*)
    cat <<END
$0 HOST COMMAND    run a shell command as root on ser1, ser2 or ser3
$0 off HOST        cut the power of a host
$0 on HOST         boot a host that is off or was fenced, and wait until it is up
$0 isolate HOST    drop all packets between this host and the others
$0 heal            end the isolation
$0 end             power off all hosts and remove their disks
All hosts share the disks /dev/ubdc and /dev/ubdd. The fence agent is fence_lab.
Each host sees $lab/HOST/shared as /lab, and copies its kernel log to kernel-log there.
END
    exit 2
    ;;
esac
