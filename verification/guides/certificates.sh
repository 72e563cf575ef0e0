# shellcheck shell=bash
# For guides.sh: "Log in with certificates" of docs/devices.md, from an empty folder to a revoked device.

page=docs/devices.md
snippet $page 'ca.cnf -gencrl' >authority.sh
snippet $page 'certificate_login' >blipmq.toml
snippet $page '--cert d7.pem' >publish.sh
snippet $page '-revoke d7.pem' >revoke.sh

sh -e authority.sh 2>openssl.err
spawn broker blipmq start --config blipmq.toml
eventually listens 127.0.0.1 8883
expect "the answer to a device's reading" "" "$(sh -e publish.sh 2>&1)"
prints 'Not authorized' sh -c "$(sed s,fleet/d7,fleet/d8, publish.sh)" >/dev/null ||
  fail "a device may publish under another name"

sh -e revoke.sh 2>openssl.err
! sh -e publish.sh 2>/dev/null || fail "a revoked device was accepted"
eventually grep 'revoked; subject CN=d7' "${work:?}/broker.err"
