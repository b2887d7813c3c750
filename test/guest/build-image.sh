#!/bin/bash
# Builds the guest's kernel, initrd and disk in the given directory, from the host's Debian release.
# The image contains nothing of Starling, so it can be reused for any commit: at each boot it mounts
# the second disk and starts the agent from there.
set -euo pipefail
image=$1
root=$(mktemp -d -p "$image")
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 755 "$root"
suite=$(. /etc/os-release && echo "$VERSION_CODENAME")

apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) main' 'Created-By: Packages' 'Origin: Debian' |
  sort -u |
  mmdebstrap --variant=essential --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/man/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
    --include=systemd-sysv,udev,dbus,kmod,tiny-initramfs,linux-image-cloud-amd64,procps,mawk \
    --include=redis-server,redis-sentinel,libatomic1,libstdc++6,strace "$suite" "$root" -
rm -rf "$root"/etc/apt/sources.list*

kernel=$(ls "$root/lib/modules")
chroot "$root" mktirfs -o /initrd -m no -M no \
  --include-modules=virtio_pci,virtio_blk,virtio_console,ext4 "$kernel"
mv "$root/initrd" "$image/initrd"
cp "$root/boot/vmlinuz-$kernel" "$image/kernel"

echo guest >"$root/etc/hostname"
echo '127.0.0.1 localhost guest' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
echo '/dev/vda / ext4 defaults 0 0' >"$root/etc/fstab"
mkdir "$root/payload"
cat >"$root/etc/systemd/system/agent.service" <<'END'
[Service]
ExecStartPre=mount -o ro /dev/vdb /payload
ExecStart=bash /payload/agent.sh
OOMPolicy=continue
[Install]
WantedBy=multi-user.target
END
rm -f "$root"/etc/systemd/system/*.wants/{redis,e2scrub,fstrim,dpkg,getty}*
chroot "$root" systemctl -q enable agent
chroot "$root" systemctl -q mask serial-getty@ttyS0 getty-static

mkfs.ext4 -qF -E lazy_itable_init=0 -d "$root" "$image/disk.partial" 4G >/dev/null
mv "$image/disk.partial" "$image/disk"
