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
