# shellcheck shell=bash
# For guides.sh: "Run a fleet" of docs/devices.md, with a certificate from a public authority, and
# the sections that watch, find, remove, limit and ban its devices.

page=docs/devices.md
issue_certificate
cp fullchain.pem /etc/blipmq/cert.pem
cp privkey.pem /etc/blipmq/key.pem
snippet $page '[tls]' >blipmq.toml
spawn broker blipmq start --config blipmq.toml
eventually listens 10.0.0.4 7878

snippet $page 'keys add' >commands.sh
device_key=$(sh -e commands.sh)
expect "the answer to a device's reading" "" "$(on n1 mosquitto_pub -h mq.example.com -p 7878 -V 5 -q 1 \
  --cafile root.pem -u d7 -P "$device_key" -t fleet/d7/temperature -m 21 2>&1)"

# The page's later commands run in the same shell.
eval "$(head -n 1 commands.sh)"
expect "the reading" 21 "$(blipmq sub fleet/d7/temperature --from earliest --count 1)"

spawn device mosquitto_sub -h mq.example.com -p 7878 -V 5 -q 1 --cafile root.pem \
  -u d7 -P "$device_key" -i d7 -c -t commands/d7
eventually prints d7 blipmq sessions
spawn presence sh -c "exec $(snippet $page "sub '\$SYS/presence'")"
eventually grep '"event":"present".*"client":"d7"' "${work:?}/presence.err"
snippet $page 'connections --search' >find.sh
expect "the device's connection and session" 2 "$(sh -e find.sh | grep -c d7)"
snippet $page 'close --client' >remove.sh
sh -e remove.sh >/dev/null
eventually grep '"event":"disconnected".*"client":"d7".*"reason":"administrator"' "$work/presence.err"

limited_key=$(sh -ec "$(snippet $page max-messages-per-second)")
limited=(on n1 mosquitto_pub -h mq.example.com -p 7878 -V 5 -q 1 --cafile root.pem
  -u d8 -P "$limited_key" -t fleet/d8/temperature)
flood_began=$(date +%s%3N)
seq 25 | "${limited[@]}" -l
(($(date +%s%3N) - flood_began >= 1300)) || fail "the limit has not slowed the device"
expect "the slowed readings" "$(seq 25)" "$(blipmq sub fleet/d8/temperature --from earliest --count 25)"
sh -ec "$(snippet $page 'bans add')" >/dev/null
eventually prints Banned "${limited[@]}" -m 21

revoke=$(snippet $page 'keys revoke')
$revoke
