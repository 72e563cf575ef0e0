# shellcheck shell=bash
# For guides.sh: the broker as docs/install.md starts it, and the example of docs/protocols.md.

spawn broker sh -c "exec $(tail -n 1 ../install.sh)"
eventually listens 127.0.0.1 7878

snippet docs/protocols.md '| nc ' >send.sh
expect "the answer to a JSON line" '{"success": true}' "$(sh send.sh | tr -d '\r')"
expect "orders" "a pair of shoes" "$(blipmq sub orders --from earliest --count 1)"
