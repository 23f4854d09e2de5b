# The program is built already. Stripping it would damage the precompiled assemblies.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_payload w3.gzdio
# Neither the time nor the machine of the build goes into the package.
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1
%global _buildhost localhost

Name: ballast-@VERSION@
Version: %{number}
Release: 1
Summary: Highly available Kubernetes control plane
License: Apache-2.0
AutoReqProv: no
Provides: ballast = %{number}
Requires: libstdc++.so.6()(64bit), libssl.so.3()(64bit), ca-certificates
Recommends: elfutils
Requires(post,preun): /usr/sbin/update-alternatives

%description
API servers behind one endpoint, elected controllers and schedulers, an etcd
quorum, proven backups, and drills that show it. The version is part of the
package's name, so that several can be installed side by side.

%install
mkdir -p %{buildroot}
cp -a %{staged}/opt %{buildroot}

%post
@HOME@/register

%preun
[ "$1" != 0 ] || @HOME@/register --remove

%files
%defattr(-,root,root,-)
%dir /opt/ballast
@HOME@
