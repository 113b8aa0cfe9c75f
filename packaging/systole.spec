# `packaging/rpm` sets the version, and gets the source archive from `packaging/source`.
%global debug_package %{nil}
%global _build_id_links none
# packaging/tree has compressed the manual pages.
%global __brp_compress %{nil}
%global units /usr/lib/systemd/system
%global library_suffix %{lua: if rpm.expand("%{?__isa_bits}") ~= "32" then print("()(64bit)") end}

Name:           systole
Version:        @VERSION@
Release:        1%{?dist}
Summary:        Cluster manager that runs services on exactly one of your machines
License:        MIT OR Apache-2.0
Group:          System/Management
Source0:        systole-%{version}.tar.gz
BuildRequires:  cargo >= 1.100
BuildRequires:  gcc
Requires(posttrans): /usr/sbin/useradd
Recommends:     resource-agents
# crmsh reads these schemas.
Recommends:     pacemaker-schemas
Recommends:     iproute
Recommends:     dbus
Recommends:     kmod
Recommends:     (nss-tools or mozilla-nss-tools)
Recommends:     (fence-agents-all or fence-agents)
# mdadm loads these for a clustered array. Their packages have other names on each distribution.
Recommends:     libcmap.so.4%{library_suffix}
Recommends:     libdlm_lt.so.3%{library_suffix}
# Agents and tools ask for these. There is no Obsoletes: an update of the system must not exchange a running cluster.
Provides:       corosync = 3.1.9
Provides:       corosync-qdevice = 3.0.3
Provides:       dlm = 4.3.0
# SUSE has dlm_controld in this package.
Provides:       libdlm = 4.3.0
Provides:       pacemaker = 3.0.1
Provides:       pacemaker-cli = 3.0.1
# SUSE's booth requires this.
Provides:       pacemaker-ticket-support = 2.0
Provides:       pcs = 0.12.0
Provides:       sbd = 1.5.2
Conflicts:      corosync
Conflicts:      corosync-qdevice
Conflicts:      dlm
Conflicts:      libdlm
Conflicts:      pacemaker
Conflicts:      pacemaker-cli
Conflicts:      pacemaker-remote
Conflicts:      pcs
Conflicts:      sbd

%description
Systole does the work of Pacemaker, corosync and pcs in one program. It takes
their configuration files, commands and resource agents as they are.

%prep
%setup -q

%build
%if %{undefined program}
# Fedora's default flags would replace the profile that is tested.
unset RUSTFLAGS
cargo build --release --locked --target-dir target --bin systole
%endif

%install
ZSH_COMPLETIONS=zsh/site-functions packaging/tree %{?program}%{!?program:target/release/systole} %{buildroot} .%{units} etc/sysconfig
packaging/book %{buildroot}/usr/share/doc/systole/html
mkdir -p %{buildroot}/etc/pam.d
%if 0%{?rhel}%{?fedora}
printf 'auth include system-auth\naccount include system-auth\n' >%{buildroot}/etc/pam.d/pcsd
%else
printf 'auth include common-auth\naccount include common-account\n' >%{buildroot}/etc/pam.d/pcsd
%endif

%pre
# Systole's dlm_controld does not know the members of lockspaces that another one has set up.
lockspaces=$(ls /sys/kernel/dlm 2>/dev/null || :)
if [ -n "$lockspaces" ] && [ -f /usr/sbin/dlm_controld ] && [ ! -L /usr/sbin/dlm_controld ]; then
    echo "Systole is not installed, because the original dlm_controld still serves these lockspaces:" $lockspaces >&2
    echo "Unmount the shared file systems and stop the shared volume groups first. If that hangs, reboot this node." >&2
    exit 1
fi
for link in /etc/systemd/system/*/sbd.service; do
    [ ! -L "$link" ] || touch /run/systole-sbd-enabled
done

%post
# The rest waits for the end of the transaction: the removal of Pacemaker's packages disables units of our names.
[ "$1" = 1 ] || touch /run/systole-upgrade

%posttrans
# A package that was built on another distribution names PAM files that RHEL and Fedora lack.
if [ ! -e /etc/pam.d/common-auth ] && [ -e /etc/pam.d/system-auth ] && grep -qs ' common-auth$' /etc/pam.d/pcsd; then
    sed -i -E 's/ common-(auth|account)$/ system-auth/' /etc/pam.d/pcsd
fi
# The removal of the package sbd renames its settings.
[ -e /etc/sysconfig/sbd ] || [ ! -e /etc/sysconfig/sbd.rpmsave ] || cp -p /etc/sysconfig/sbd.rpmsave /etc/sysconfig/sbd
[ ! -e /run/systole-sbd-enabled ] || systemctl enable --no-reload --quiet sbd.service || :
kind=install
[ ! -e /run/systole-upgrade ] || kind=upgrade
rm -f /run/systole-upgrade /run/systole-sbd-enabled
/usr/lib/systole/after-install $kind

%preun
# Before removal this node leaves the cluster in order. An upgrade leaves everything running.
if [ "$1" = 0 ]; then
    [ ! -d /run/systemd/system ] || systemctl stop pacemaker.service pacemaker_remote.service pcsd.service
    systemctl disable --no-reload --quiet corosync-qdevice.service pacemaker.service pacemaker_remote.service pcsd.service sbd.service sbd_remote.service || :
fi

%postun
# Resources may keep running under Pacemaker or an earlier version, which lack this target. after-install reverts this.
for file in /run/systemd/system/*.d/50-pacemaker.conf; do
    [ ! -f "$file" ] ||
        sed -i 's/^Before=systole-resources.target *$/Before=pacemaker.service pacemaker_remote.service/' "$file" || :
done
[ "$1" != 0 ] || rm -rf /var/cache/systole
[ "$1" != 0 ] || semodule -X 200 -r systole >/dev/null 2>&1 || :
[ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%files
%license LICENSE-MIT LICENSE-APACHE
%doc /usr/share/doc/systole
%config(noreplace) /etc/pam.d/pcsd
%config(noreplace) /etc/sysconfig/pacemaker
%config(noreplace) /etc/sysconfig/pcsd
%dir /etc/systole
%dir /etc/systole/hooks
/usr/sbin/*
/usr/lib/pacemaker
/usr/lib/systole
/usr/libexec/systole
/usr/lib/firewalld/services/systole.xml
%{units}/*.service
%{units}/*.target
/usr/lib/udev/rules.d/*.rules
/usr/share/systole
/usr/share/man/man?/*
/usr/share/bash-completion/completions/*
/usr/share/zsh/site-functions/*
/usr/share/fish/vendor_completions.d/*
