# shellcheck shell=bash
# For guides.sh: "Set up a server" of docs/production.md, with its self-signed certificate.

page=docs/production.md
snippet $page '[tls]' >/etc/blipmq/blipmq.toml
snippet $page 'openssl req' >certificate.sh
sh -e certificate.sh 2>../openssl.err
check=$(snippet $page --check)
$check >check.out

spawn broker blipmq start --config /etc/blipmq/blipmq.toml
eventually grep 'in a third one' ../broker.err
snippet $page BLIPMQ_ADDR >commands.sh
sh -e commands.sh >explain.out

# The commands that the start suggests need nothing but the key.
suggested() {
  sed -n "s/.*$1: BLIPMQ_API_KEY=… //p" ../broker.err
}
export BLIPMQ_API_KEY=${pasted:?}YOUR-KEY
sh -c "$(suggested 'third one')"
expect "the suggested subscriber" hello "$(sh -c "$(suggested 'second terminal') --from earliest --count 1")"
grep -q 'console is at https://mq.example.com:7878/console/' ../broker.err || fail "the console's address is wrong"

prints 'add --tls' blipmq explain >/dev/null || fail "a command without TLS does not name the option"
! on n1 curl --silent --fail --header "Authorization: Bearer $BLIPMQ_API_KEY" \
  http://10.0.0.4:7878/api/v1/topics || fail "the broker answered without TLS"
on n1 blipmq pub orders 'two hats' --addr mq.example.com --ca /etc/blipmq/cert.pem
