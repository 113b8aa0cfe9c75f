# Runs each script /lab/do-N on this host; /lab/out-N gets what it says, and /lab/end-N its exit status.
# shellcheck shell=bash
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
cd /
# Reading from an idle pipe waits without starting a process, which is expensive on these hosts.
mkfifo /run/lab-idle
cat /proc/sys/kernel/random/boot_id >/lab/new-boot && mv /lab/new-boot /lab/boot
while :; do
    for script in /lab/do-*; do
        number=${script##*-}
        [ -e "$script" ] || continue
        mv "$script" "/lab/run-$number" || continue
        {
            sh "/lab/run-$number" >"/lab/out-$number" 2>&1 </dev/null
            echo $? >"/lab/new-end-$number"
            mv "/lab/new-end-$number" "/lab/end-$number"
        } &
    done
    read -r -t 0.1 <>/run/lab-idle
done
