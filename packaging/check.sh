#!/usr/bin/env bash
# Installs the Debian package in a new Debian system, below a directory, and uses it as its operator
# does: a demo, three replicas with the configurations that it prints, an order, a drill; then
# removes it. Needs root, debootstrap, iproute2, lintian and the packages of `make dist`.
#
# All mounts and processes are in namespaces of their own and end with this script, however it ends.
set -euo pipefail
cd "$(dirname "$0")/.."
[ "$(id -u)" = 0 ] || { echo "only root can install a system below a directory" >&2; exit 2; }
if [ "${1:-}" != inside ]; then
  work=$(mktemp -d)
  trap 'rmdir "$work"' EXIT
  unshare --mount --pid --fork --kill-child --mount-proc packaging/check.sh inside "$work"
  exit
fi

step() { printf -- '-- %s (%ss)\n' "$*" "$SECONDS"; }
fail() { echo "FAILED: $*" >&2; exit 1; }

mount -t tmpfs -o mode=755 tmpfs "$2" # first, since lintian leaves files there too

step "lintian"
TMPDIR=$2 lintian --allow-root --fail-on error dist/*.deb || fail "lintian reports an error"

step "a new system"
root=$2/root
suite=$(. /etc/os-release && echo "${VERSION_CODENAME:-stable}")
debootstrap --variant=minbase --include=systemd "$suite" "$root" > "$2/log" 2>&1 || { tail -n 20 "$2/log"; exit 1; }
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/dev/shm"
mount -t proc proc "$root/proc"
mkdir "$root/dist"
mount --bind -o ro dist "$root/dist"

# The rest has a network of its own, so that its ports are free, and no checkout, and no Go.
cat > "$root/operate" <<'OPERATE'
set -euo pipefail
cd /
step() { printf -- '-- %s (%ss)\n' "$*" "$SECONDS"; }
fail() { echo "FAILED: $*" >&2; exit 1; }
as_service=(setpriv --reuid exchange --regid exchange --init-groups --)
as_nobody=(setpriv --reuid nobody --regid nogroup --clear-groups --)

step "install, by the command of the container file"
(cd /dist && sha256sum --quiet -c SHA256SUMS)
bash -c "$INSTALL"
dpkg --verify exchange
exchange --version
replicate --version
packaged=$(dpkg-query -W -f '${Version}' exchange) # VERSION+TIME.COMMIT in a checkout
if [[ $packaged = *+* ]]; then
  commit=${packaged#*.*.*.}
  exchange --version | grep -q "commit ${commit%.changed}" || fail "the program is not of $packaged"
fi
bash -c '. /usr/share/bash-completion/completions/exchange; complete -p exchange' > /dev/null
systemd-analyze verify --man=no exchange{,-retry,-backup,-bridge}@1.service exchange-backup@1.timer

step "three replicas, as the unit starts them"
for id in 1 2 3; do
  exchange config print-defaults --dir /var/lib/exchange --id $id > /etc/exchange/replica-$id.toml
  "${as_service[@]}" exchange config check /etc/exchange/replica-$id.toml 2> /tmp/warnings
  ! grep . /tmp/warnings || fail "warnings of a new configuration"
done
"${as_service[@]}" exchange doctor -c /etc/exchange/replica-1.toml
start=$(sed -n 's/^ExecStart=//p' /usr/lib/systemd/system/exchange@.service)
replicas=()
for id in 1 2 3; do
  "${as_service[@]}" ${start//%i/$id} 2> /tmp/replica-$id.log &
  replicas+=($!)
done
for ((n = 0; ; n++)); do
  { exchange found -c /etc/exchange/replica-1.toml &&
    exchange status -c /etc/exchange/replica-1.toml; } > /tmp/status 2>&1 && break
  [ $n -lt 1500 ] || { cat /tmp/status; tail -n 5 /tmp/replica-*.log; fail "no leader"; }
  for p in "${replicas[@]}"; do kill -0 "$p" || { tail -n 5 /tmp/replica-*.log; fail "a replica ended"; }; done
  sleep 0.2
done
cat /tmp/status
export EXCHANGE_PASSWORD=$RANDOM-$RANDOM-$RANDOM
exchange admin session change CLIENT1 -c /etc/exchange/replica-1.toml \
  --password-hash "$(echo "$EXCHANGE_PASSWORD" | exchange config hash-password)"
printf 'buy ABC 100@10.00\norders\nquit\n' |
  exchange client --patience 2m -c /etc/exchange/replica-2.toml | tee /tmp/orders
grep -q '100 open' /tmp/orders || fail "the order is not open"
unset EXCHANGE_PASSWORD
kill "${replicas[@]}"
for p in "${replicas[@]}"; do wait "$p" || fail "a replica stopped with status $?"; done

step "a demo and a drill, as any user"
"${as_nobody[@]}" exchange demo --for 5s > /tmp/demo || { cat /tmp/demo; fail "demo"; }
"${as_nobody[@]}" exchange drill leader-kill --runs 1

step "remove it"
dpkg --purge exchange | tee /tmp/purged
grep -q 'stay: /etc/exchange /var/lib/exchange' /tmp/purged || fail "a purge does not say what stays"
[ -e /etc/exchange/replica-1.toml ] && [ -d /var/lib/exchange/replica-1.journal ] || fail "a purge removed data"
[ ! -e /usr/bin/exchange ] || fail "the program is still there"
step "done"
OPERATE
install=$(sed -n 's/^RUN --mount=[^ ]* //p' packaging/Containerfile)
[ -n "$install" ] || fail "packaging/Containerfile installs nothing"
unshare --net bash -c 'ip link set lo up && exec "$@"' - \
  chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin INSTALL="$install" bash /operate
