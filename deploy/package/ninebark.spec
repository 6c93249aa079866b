Name: ninebark
Version: %{ninebark_version}
Release: 1
Summary: S3-compatible, erasure-coded object store
License: Apache-2.0
Requires: glibc >= 2.31, libstdc++, shadow-utils
Recommends: libisal.so.2()(64bit)
AutoReqProv: no

# The files are made by the build of the other packages, and must stay as they are.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global _buildhost ninebark
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

%description
Ninebark stores each object as Reed-Solomon shards on several disks, nodes and
availability zones. This package contains the Java runtime that it needs.

%install
mkdir -p %{buildroot}
cp -a %{application_files}/. %{buildroot}/

%pre
getent passwd ninebark >/dev/null || useradd --system --user-group --no-create-home --home-dir /var/lib/ninebark --shell /sbin/nologin ninebark

%post
if [ "$1" -gt 1 ]; then /usr/lib/ninebark/lib/prepare upgrade; else /usr/lib/ninebark/lib/prepare; fi

%preun
if [ "$1" = 0 ] && [ -d /run/systemd/system ]; then systemctl disable --now --quiet ninebark.service; fi
if [ "$1" = 0 ]; then rm -f /usr/lib/ninebark/lib/ninebark-commands.aot*; fi

%postun
if [ "$1" = 0 ]; then rm -rf /var/cache/ninebark; fi

%files
%defattr(-,root,root)
%config(noreplace) /etc/ninebark/ninebark.yaml
/usr/bin/ninebark
/usr/lib/ninebark
/usr/lib/systemd/system/ninebark.service
/usr/share/bash-completion/completions/ninebark
%doc /usr/share/doc/ninebark
