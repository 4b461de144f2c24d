#!/usr/bin/env bash
# check.sh OLD.deb NEW.deb boots Debian with a real systemd in an emulated guest without a network,
# and runs guest.sh there. OLD.deb is the package of the last release.
#
# It needs root on Debian for amd64, and debootstrap, qemu-system-x86, busybox-static, cpio, kmod
# and e2fsprogs. If GUEST_CACHE names a directory, the guest's system stays there for the next run.
set -euo pipefail
[ $# = 2 ] || { echo "usage: $0 OLD.deb NEW.deb" >&2; exit 2; }
[ "$(id -u)" = 0 ] || { echo "only root can install a system below a directory" >&2; exit 2; }
PATH=$PATH:/usr/sbin:/sbin
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
system=${GUEST_CACHE:-$work}/system

# make_root installs the guest's system. The mounts of debootstrap end with its namespace.
make_root() {
  local suite
  suite=$(. /etc/os-release && echo "${VERSION_CODENAME:-stable}")
  unshare --mount --pid --fork --kill-child --mount-proc debootstrap --variant=minbase \
    --include=systemd-sysv,dbus,openssl,nats-server "$suite" root > log 2>&1 || { tail -n 20 log; exit 1; }
  echo guest > root/etc/hostname
  echo '127.0.0.1 localhost guest' > root/etc/hosts
  rm -rf root/var/cache/apt root/etc/systemd/system/{multi-user,timers}.target.wants/*
  cat > root/etc/systemd/system/check.service <<'UNIT'
[Unit]
FailureAction=poweroff-force
[Service]
ExecStart=/bin/bash -c 'exec bash /root/guest.sh > /dev/ttyS1 2>&1'
UNIT
}

# make_kernel fetches Debian's kernel, and makes an initrd with the modules for the guest's disk.
make_kernel() {
  local version module n=10
  apt-get download -qq "$(apt-cache depends linux-image-amd64 | awk '/Depends:/ && !n++ {print $2}')"
  dpkg-deb -x linux-image-*.deb kernel
  [ -e kernel/lib ] || ln -s usr/lib kernel/lib
  version=$(ls kernel/lib/modules)
  depmod -b "$PWD/kernel" "$version"
  mkdir -p first/{dev,modules,new}
  for module in $(modprobe -d "$PWD/kernel" -S "$version" --show-depends -a virtio_pci virtio_blk crc32c_generic ext4 |
    awk '/^insmod/ && !seen[$2]++ {print $2}'); do
    cp "$module" "first/modules/$((n += 1))-${module##*/}"
  done
  cp "$(command -v busybox)" first/
  cat > first/init <<'INIT'
#!/busybox sh
for module in /modules/*; do /busybox insmod $module; done
/busybox mount -t devtmpfs dev /dev
until /busybox mount -t ext4 /dev/vda /new; do /busybox sleep 1; done
exec /busybox switch_root /new /sbin/init
INIT
  chmod 755 first/init
  (cd first && find . | cpio --quiet -o -H newc) > initrd
  mv kernel/boot/vmlinuz-* vmlinuz
  rm -r kernel first linux-image-*.deb
}

if [ ! -e "$system/vmlinuz" ]; then
  echo "-- a new system"
  rm -rf "$system"
  mkdir -p "$system"
  (cd "$system"; make_root; make_kernel)
fi
cp "$1" "$system/root/root/old.deb"
cp "$2" "$system/root/root/new.deb"
cp "$(dirname "$0")/guest.sh" "$system/root/root/"
mke2fs -q -t ext4 -d "$system/root" "$work/disk" 8G > /dev/null

# The guest's clock counts instructions, so a busy host trips none of its timeouts.
boot="console=ttyS0 quiet mitigations=off cryptomgr.notests norandmaps systemd.wants=check.service"
boot+=" systemd.mask=getty.target systemd.mask=systemd-logind.service"
timeout --foreground 1h qemu-system-x86_64 -accel tcg,tb-size=256 -icount shift=1 -cpu Westmere -m 2048 \
  -nodefaults -display none -kernel "$system/vmlinuz" -initrd "$system/initrd" -append "$boot" \
  -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" \
  -serial "file:$work/console" -serial stdio < /dev/null | tee "$work/output"
grep -q '^-- passed' "$work/output" || { tail -n 20 "$work/console"; exit 1; }
