# shellcheck shell=bash
# For guides.sh: "Set up a server" of docs/production.md, and a device's key of docs/devices.md.

page=docs/production.md
snippet $page '[tls]' >/etc/blipmq/blipmq.toml
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker \
  -addext subjectAltName=IP:10.0.0.4 -keyout /etc/blipmq/key.pem -out /etc/blipmq/cert.pem 2>/dev/null
check=$(snippet $page --check)
$check >check.out

spawn broker blipmq start --config /etc/blipmq/blipmq.toml
eventually listens 10.0.0.4 7878
export BLIPMQ_API_KEY=a-long-random-text
on n1 blipmq pub orders 'two hats' --addr 10.0.0.4:7878 --tls --ca /etc/blipmq/cert.pem
! on n1 curl --silent --fail --header "Authorization: Bearer $BLIPMQ_API_KEY" \
  http://10.0.0.4:7878/api/v1/topics || fail "the broker answered without TLS"

device_key=$(sh -c "$(snippet docs/devices.md 'keys add') --addr 10.0.0.4:7878 --tls --ca /etc/blipmq/cert.pem")
expect "the answer to a device's reading" "" "$(on n1 mosquitto_pub -h 10.0.0.4 -p 7878 -V 5 -q 1 \
  --cafile /etc/blipmq/cert.pem -u d7 -P "$device_key" -t fleet/d7/temperature -m 21 2>&1)"
