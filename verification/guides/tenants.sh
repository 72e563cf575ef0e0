# shellcheck shell=bash
# For guides.sh: docs/tenants.md. There is no network here, so its npm package is that of clients.sh.

page=docs/tenants.md
provider=$(dirname "${BASH_SOURCE[0]}")/../identity-provider
expect "the provider" "npm install oidc-provider@$(jq -r '.dependencies["oidc-provider"]' "$provider/package.json")" \
  "$(snippet $page 'npm install')"
ln -s "$provider/node_modules" .
snippet $page 'new Provider' >provider.mjs
spawn provider sh -c "exec $(snippet $page 'node provider')"
eventually listens 127.0.0.1 9400

snippet $page '[[auth.jwt]]' >blipmq.toml
spawn broker sh -c "exec $(snippet $page 'blipmq start')"
eventually listens 127.0.0.1 7878

snippet $page grant_type= >commands.sh
expect "the order" hats "$(sh -e commands.sh | tail -n 1)"

snippet $page '--token-file globex.jwt' >refused.sh
prints 'may not read' timeout 60 sh -c "$(head -n 1 refused.sh)" >/dev/null ||
  fail "globex may read the orders of acme"
prints 'may not use the group' timeout 60 sh -c "$(tail -n 1 refused.sh)" >/dev/null ||
  fail "globex may use a group of acme"

device=$(snippet $page mosquitto_sub)
eval "$device -E"
blipmq pub tenants/acme/orders boots --token-file acme.jwt >/dev/null
expect "the order that the session has kept" boots "$(eval "$device -C 1 -W 60")"

expect "the sender" 'jwt:http://127.0.0.1:9400#acme' "$(sh -ec "$(snippet $page blip-sender)")"

flood_began=$(date +%s%3N)
sh -ec "$(snippet $page 'seq 300')" >/dev/null
(($(date +%s%3N) - flood_began >= 1000)) || fail "globex was not slowed"
expect "the last reading" 300 \
  "$(blipmq sub tenants/globex/readings --from earliest --count 300 --token-file globex.jwt | tail -n 1)"

snippet $page 'bans add' >ban.sh
prints flooding sh -e ban.sh >/dev/null || fail "the bans are not listed"
for tenant in acme globex; do
  prints 'is banned' timeout 60 blipmq pub tenants/$tenant/orders x --token-file $tenant.jwt >/dev/null ||
    fail "$tenant is not banned"
done
sh -ec "$(head -n 1 ban.sh); $(snippet $page 'bans remove')" >/dev/null
blipmq pub tenants/globex/orders x --token-file globex.jwt >/dev/null
