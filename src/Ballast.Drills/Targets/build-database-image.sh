# shellcheck shell=sh
mkdir -p debs/partial files/etc files/usr/bin files/usr/sbin files/usr/lib files/usr/lib64
mkdir -m 1777 files/tmp
for merged in bin sbin lib lib64; do ln -s usr/$merged files/$merged; done
fetch() {
  apt-get install -qq --download-only --no-install-recommends -o Dir::State::status=/dev/null -o Dir::Cache::archives="$PWD/debs" \
    -o Dir::Cache::pkgcache= -o Debug::NoLocking=true postgresql patroni python3-kubernetes dash "$@"
}
fetch "$@" || { apt-get update -qq && fetch "$@"; }
rm -f debs/libllvm* debs/libz3* debs/*perl* debs/locales* debs/libc-l10n* debs/python3-kubernetes*
for deb in debs/*.deb; do
  dpkg-deb --fsys-tarfile "$deb" |
    tar -x -C files --keep-directory-symlink --exclude=./usr/share/doc --exclude=./usr/share/man --exclude=./usr/share/locale \
      --exclude=bitcode --exclude=gconv
done
echo nobody:x:65534:65534::/tmp:/bin/sh >files/etc/passwd
chmod -R a+rX files
tar -c -f files.tar -C files .
