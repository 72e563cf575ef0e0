# shellcheck shell=bash
# For guides.sh: docs/edges.md, with a single broker in the cluster's place.

page=docs/edges.md
snippet $page 'name = "edges"' >source.toml
snippet $page 'mirror = true' >edge.toml
snippet $page 'listen edges' >haproxy.cfg
start_commands=$(snippet $page 'blipmq start --config')
token_command=$(snippet $page BALANCER)

spawn source nsenter --net=/run/netns/n1 env BLIPMQ_ALLOWED_API_KEYS=root blipmq start --config source.toml --addr 0.0.0.0
for i in 5 6; do
  mkdir "edge$i"
  cp edge.toml "edge$i"
  spawn "edge$i" nsenter "--net=/run/netns/n$i" sh -ec "cd edge$i; ${start_commands/blipmq start/exec blipmq start}"
  edge_pids[i]=$!
done

set_flag() {
  curl --silent --show-error --fail -H 'Authorization: Bearer root' -H 'Blipmq-Header-Blip-Retain: true' \
    --data "$1" http://10.0.0.1:7878/api/v1/topics/flags%2Ftheme/messages
}

# follow <name> <bookmark>: opens a page's stream through the load balancer
follow() {
  spawn "$1" curl --silent --show-error --no-buffer --retry 60 --retry-delay 1 --retry-all-errors \
    -H 'Origin: https://app.example' -H 'Accept: text/event-stream' \
    "http://10.0.0.4:7878/api/v1/events?retained=true&access_token=$token&after=$2"
}

eventually set_flag light
for i in 5 6; do
  eventually curl --silent --fail "http://10.0.0.$i:9090/readyz"
done
spawn haproxy haproxy -f haproxy.cfg
eventually listens 10.0.0.4 7878
token=$(sh -c "${token_command/BALANCER/10.0.0.4}" | cut -d '"' -f 4)
follow before ''
eventually grep '"payload":"light"' ../before.err
eventually set_flag dark
eventually grep '"payload":"dark"' ../before.err
bookmark=$(sed -n 's/^id: *//p' ../before.err | tail -n 1)

# The edge that has issued the token and serves the stream dies.
serving=5
[[ -n $(ss --no-header --tcp state established dst 10.0.0.5:7878) ]] || serving=6
kill -KILL "${edge_pids[serving]}"
wait "${edge_pids[serving]}" 2>/dev/null || true
follow after "$bookmark"
eventually grep '"certain":false' ../after.err
eventually grep '"payload":"dark"' ../after.err
