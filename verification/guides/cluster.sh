# shellcheck shell=bash
# For guides.sh: "Three nodes behind one address" and "Certificates between nodes" of docs/cluster.md.

page=docs/cluster.md
key=${pasted:?}YOUR-KEY
start_command=$(snippet $page 'blipmq start --config')
list_command=$(snippet $page 'blipmq cluster --addr BALANCER')
list_command=${list_command/BALANCER/10.0.0.4}
mqtt=(-h 10.0.0.4 -p 7878 -u device -P "$key" -q 1 -t orders)

# start_nodes <text>: each in its folder, with the page's configuration that contains the text
start_nodes() {
  for i in 1 2 3; do
    snippet $page "$1" | sed "/^nodes/! s/\"n1/\"n$i/" >"n$i/blipmq.toml"
    spawn "n$i" nsenter "--net=/run/netns/n$i" env "--chdir=n$i" sh -c "exec $start_command"
    node_pids[i]=$!
  done
  for i in 1 2 3; do
    eventually on "n$i" curl --silent --fail http://127.0.0.1:9090/readyz
  done
  spawn haproxy haproxy -f haproxy.cfg
  eventually listens 10.0.0.4 7878
}

lists_nodes() {
  $list_command >nodes.txt && [[ $(awk '/^n[123] / { print $2 }' nodes.txt | sort | xargs) == 'follower follower leader' ]]
}

add_monitoring_key() {
  monitoring_key=$(blipmq keys add "monitor-$RANDOM" --watch --addr 10.0.0.4:7878)
}

checks_through_every_node() {
  for _ in 1 2 3; do
    blipmq cluster --check --addr 10.0.0.4:7878 --api-key "$monitoring_key" || return
  done
}

# has_orders <texts>: a publish that was repeated may be stored twice
has_orders() {
  [[ $(blipmq sub orders --addr 10.0.0.4:7878 --from earliest --wait 300ms | uniq | xargs) == "$1" ]]
}

mkdir n1 n2 n3
snippet $page 'listen blipmq' >haproxy.cfg
start_nodes '[metrics]'
eventually lists_nodes
leader=$(sed -n 's/^n\([123]\) \+leader.*/\1/p' nodes.txt)

# Round-robin takes these to different nodes.
eventually mosquitto_pub "${mqtt[@]}" -m one
eventually curl --silent --show-error --fail --header "Authorization: Bearer $key" --data two \
  http://10.0.0.4:7878/api/v1/topics/orders/messages
eventually mosquitto_pub "${mqtt[@]}" -m three

# Followers do not know a key that was added at run time.
export BLIPMQ_API_KEY="$key"
eventually add_monitoring_key
eventually checks_through_every_node

# Every node answers a scrape, and only one with a key learns the names of topics.
for i in 1 2 3; do
  curl --silent --show-error --fail "http://10.0.0.$i:9090/metrics" >anybody.txt
  ! grep -q orders anybody.txt || fail "n$i shows a topic's name without a key"
  curl --silent --show-error --fail --header "Authorization: Bearer $monitoring_key" \
    "http://10.0.0.$i:9090/metrics" >>prometheus.txt
done
grep -q 'topic="orders"' prometheus.txt || fail "a key that may watch sees no topic"

# n5 reaches one follower. What it sends to the leader is lost, as behind a firewall.
ip -n n5 neighbour add "10.0.0.$leader" lladdr 02:00:00:00:00:01 dev eth0
eventually on n5 blipmq pub remote relayed --addr "10.0.0.$((leader % 3 + 1)):7878"
ip -n n5 neighbour delete "10.0.0.$leader" dev eth0

kill -KILL "${node_pids[leader]}"
wait "${node_pids[leader]}" 2>/dev/null || true
eventually mosquitto_pub "${mqtt[@]}" -m four
eventually has_orders 'one two three four'
end_all

snippet $page 'openssl req' >certificates.sh
sh -e <(head -n 1 certificates.sh)
for i in 1 2 3; do
  sh -e <(tail -n +2 certificates.sh | sed "s/n1/n$i/g; s/10.0.0.1/10.0.0.$i/")
  # These are the checks that Python 3.13 makes by default.
  openssl verify -x509_strict -purpose sslserver -CAfile nodes-ca.pem "n$i.pem"
  cp nodes-ca.pem "n$i".{pem,key} "n$i"
done
start_nodes 'tls_ca = '
eventually mosquitto_pub "${mqtt[@]}" -m five
eventually has_orders 'one two three four five'
