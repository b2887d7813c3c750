/** The package works as installed, leaves Redis alone, and keeps the data whatever dpkg does. */
import type { Guest } from './guest.ts';

export async function packageLifecycle(guest: Guest): Promise<void> {
  await guest.run(`
    expect inactive systemctl is-active starling@server
    systemctl enable --now starling@server starling@sentinel
    for port in 6379 26379; do
      expect PONG cli $port PING
      expect '*Connection refused*' cli $port -h 127.0.0.2 PING
    done
    expect starling ps -o user= -p "$(field 6379 process_id)"
    expect OK starling-cli SET before upgrade
    cli 6379 CONFIG SET port 6380
    cli 6380 CONFIG REWRITE
    systemctl start redis-server`);
  // dpkg treats a second installation as an upgrade.
  await guest.run(`
    pid=$(field 6380 process_id)
    dpkg -i /payload/starling.deb
    expect $pid field 6380 process_id
    systemctl restart starling@server
    expect upgrade cli 6380 GET before`);
  await guest.run(`
    cli 6380 SET before removal
    dpkg --remove starling
    expect '' pgrep -u starling
    dpkg --purge starling
    expect '' find /etc/systemd /usr/bin /usr/lib/systemd -name 'starling*'
    dpkg -i /payload/starling.deb
    systemctl start starling@server
    expect removal cli 6380 GET before
    never_restarted redis-server
    expect '' field 6379 starling_version`);
}
