# shellcheck shell=bash
# For guides.sh: the steps of docs/mosquitto.md, with a device on another machine.

page=docs/mosquitto.md
mosquitto_passwd -c -b passwd admin secret
mosquitto_passwd -b passwd kitchen 'crème brûlée'
printf '%s\n' 'user admin' 'topic #' 'pattern sensors/%u' >acl
printf '%s\n' 'user root' 'listener 1883' "password_file $PWD/passwd" "acl_file $PWD/acl" >mosquitto.conf
spawn mosquitto mosquitto -c mosquitto.conf
device=(-h 10.0.0.4 -V 5 -q 1 -u kitchen -P 'crème brûlée')
eventually on n1 mosquitto_pub "${device[@]}" -t sensors/kitchen -r -m 21.5

cp passwd acl /etc/blipmq
snippet $page '[[connectors.bridge]]' >blipmq.toml
snippet $page 'blipmq start --config' >start.sh
eval "$(head -n -1 start.sh)"
spawn bridged sh -c "exec $(tail -n 1 start.sh)"
eventually prints sensors/kitchen blipmq retained

end_all
snippet $page 'protocol = "mqtt"' >blipmq.toml
issue_certificate
cat >>blipmq.toml <<END
[[listener]]
bind_addr = "0.0.0.0:8883"
protocol = "mqtt"
$(snippet $page 'tls = true')

[tls]
certificates = ["$(snippet $page fullchain)"]
keys = ["privkey.pem"]
END
spawn moved sh -c "exec $(tail -n 1 start.sh)"
eventually listens 10.0.0.4 1883
eventually listens 10.0.0.4 8883

expect "the retained message" 21.5 "$(on n1 mosquitto_sub "${device[@]}" -t sensors/kitchen -C 1 -W 60)"
expect "the answer to a permitted publish" "" "$(on n1 mosquitto_pub "${device[@]}" -t sensors/kitchen -m 22 2>&1)"
prints 'Not authorized' on n1 mosquitto_pub "${device[@]}" -t sensors/cellar -m 9 >/dev/null ||
  fail "the ACL file does not apply"
! on n1 mosquitto_pub "${device[@]}" -P wrong -t sensors/kitchen -m 0 2>/dev/null ||
  fail "a wrong password was accepted"

# A TLS listener as the table of settings says. The device knows only the root, so it needs the chain.
expect "the answer over TLS" "" "$(on n1 mosquitto_pub "${device[@]}" -h mq.example.com -p 8883 \
  --cafile root.pem -t sensors/kitchen -m 23 2>&1)"
prints sensors/kitchen blipmq retained >/dev/null || fail "the command line does not work beside a TLS listener"
