#!/usr/bin/env bash
# Usage: without-node.sh ROOT SCRIPT
#
# Runs a shell script as nobody, in a chroot that has no Node.js and only a loopback network. ROOT/usr/bin has the programs to test.
# The script starts in /home, and /noexec is a noexec mount. Needs root.
set -euo pipefail
root=$1
if [ ! -d "$root/proc" ]; then
  chmod 755 "$root"
  mkdir -p "$root"/{dev,etc,proc,sys,noexec}
  mkdir -m 1777 "$root"/{tmp,home}
  touch "$root/dev/null"
  echo '127.0.0.1 localhost' >"$root/etc/hosts"
  ln -s usr/bin "$root/bin"
  for name in sh cat find grep rm sleep fallocate flock; do cp "$(type -P "$name")" "$root/usr/bin/"; done
  # Libraries outside the default directories are found only through the cache.
  cp /etc/ld.so.cache "$root/etc/"
  # LMDB's addon links to these old names of parts of glibc.
  libc=$(dirname "$(ldd /bin/sh | grep -oE '/[^ ]+/libc\.so\.6')")
  cp --parents -t "$root" "$libc"/lib{dl.so.2,pthread.so.0,rt.so.1}
fi
# A test can add a program between two calls.
{ ldd "$root"/usr/bin/* 2>/dev/null || true; } | grep -oP '\s\K/[^ ]+' | sort -u | xargs cp --update --parents -t "$root"

# shellcheck disable=SC2016 # The inner shell expands these.
exec unshare --pid --fork --kill-child --mount --net sh -ec '
  ip link set lo up
  mount -t proc proc "$1/proc"
  mount -t sysfs -o ro sysfs "$1/sys"
  mount -t tmpfs -o noexec tmpfs "$1/noexec"
  mount --bind /dev/null "$1/dev/null"
  env -i PATH=/usr/bin "$(command -v chroot)" --userspec=65534:65534 "$1" sh -c "cd /home; $2"
' - "$root" "$2"
