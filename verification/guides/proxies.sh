# shellcheck shell=bash
# For guides.sh: docs/proxies.md, with real proxies and clients on other machines.

page=docs/proxies.md
snippet $page trusted_proxies >blipmq.toml
export BLIPMQ_API_KEY=${pasted:?}YOUR-KEY
spawn broker env BLIPMQ_ALLOWED_API_KEYS="$BLIPMQ_API_KEY" blipmq start --config blipmq.toml

snippet $page proxy_pass >location.conf
echo 'daemon off; pid /run/nginx.pid; events {} http { server { listen 80; include location.conf; } }' >nginx.conf
spawn nginx nginx -c "$PWD/nginx.conf"
printf '%s\n' 'listen mqtt' 'mode tcp' 'bind :1883' >haproxy.cfg
snippet $page send-proxy-v2 >>haproxy.cfg
spawn haproxy haproxy -f haproxy.cfg

mq=http://10.0.0.4/mq
curl=(curl --silent --show-error --fail --no-buffer --header "Authorization: Bearer $BLIPMQ_API_KEY")
eventually prints '<title>' on n1 "${curl[@]}" $mq/console/

# An event stream is not buffered, and a topic keeps its slashes in both spellings.
topic=$(snippet $page '+~a')
on n1 "${curl[@]}" --data first "$mq/api/v1/topics/a%2Fb/messages" >/dev/null
expect "the topic a/b" first "$(blipmq sub a/b --from earliest --count 1)"
on n1 "${curl[@]}" --data second "$mq/api/v1/topics/$topic/messages" >/dev/null
expect "the topic a/messages" second "$(blipmq sub a/messages --from earliest --count 1)"
spawn stream nsenter --net=/run/netns/n1 "${curl[@]}" -H 'Accept: text/event-stream' \
  "$mq/api/v1/topics/a%2Fb/messages?from=earliest"
eventually grep first ../stream.err

spawn websocket nsenter --net=/run/netns/n2 "${curl[@]}" --dump-header upgrade.txt $mq/mqtt \
  -H 'Connection: Upgrade' -H 'Upgrade: websocket' -H 'Origin: http://10.0.0.4' -H 'Sec-WebSocket-Protocol: mqtt' \
  -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=='
eventually grep '^HTTP/1.1 101' upgrade.txt

eventually listens 10.0.0.4 1883
spawn device nsenter --net=/run/netns/n3 mosquitto_sub -h 10.0.0.4 -u device -P "$BLIPMQ_API_KEY" -t a/b
eventually prints 10.0.0.1 blipmq connections
eventually prints 10.0.0.3 blipmq connections
