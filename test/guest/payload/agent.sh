# Runs the host's scripts, concurrently. Each arrives as a line "ID BASE64". The host receives
# "ID line TEXT" for each line of output, and then "ID exit STATUS". ID 0 stands for the boot.
port=/dev/virtio-ports/control
until [ -e $port ]; do sleep 0.3; done
exec 3<>$port
echo '0 exit 0' >&3
cat <&3 | while read -r id script; do
  {
    BASH_ENV=/payload/helpers.sh bash -eEc "$(base64 -d <<<"$script")" 2>&1 3>&- </dev/null |
      while IFS= read -r line || [ -n "$line" ]; do echo "$id line $line"; done
    echo "$id exit ${PIPESTATUS[0]}"
  } >&3 &
done
