# Deno's binary must stay unchanged, and the package must not depend on the machine that builds it.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _buildhost localhost
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: masterd
Version: @VERSION@
Release: @RELEASE@
Summary: Runs a command on exactly one of several hosts
License: Apache-2.0
AutoReqProv: no
Requires: bash, coreutils, findutils, grep, gzip, tar, util-linux, glibc >= 2.27, libgcc_s.so.1()(64bit)
Recommends: (java-headless or java-17-openjdk-headless or java-21-openjdk-headless)
Requires(post): /usr/sbin/useradd

%description
masterd elects a leader with ZooKeeper, runs a command on it, and moves the
command to another host when the leader fails.

%install
cp -a "%{tree}/." "%{buildroot}"

%post
set -e
@after_install@

%preun
[ "$1" = 0 ] || exit 0
@before_removal@

%postun
[ "$1" = 0 ] || exit 0
@after_purge@
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%files
%dir /etc/masterd
%config(noreplace) /etc/masterd/*
%config(noreplace) /etc/needrestart/conf.d/masterd.conf
/usr/bin/masterd
/usr/lib/masterd
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/masterd
/usr/share/fish/vendor_completions.d/masterd.fish
/usr/share/zsh/site-functions/_masterd
/usr/share/man/man1/masterd.1.gz
/usr/share/doc/masterd
%license /usr/share/licenses/masterd
