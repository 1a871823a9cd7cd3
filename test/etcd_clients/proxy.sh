# HAProxy serves gRPC and the routes by one setting, with TLS 1.2 and a certificate.

source test/etcd_clients/etcdctl.sh

by_proxy() {
  curl --silent --fail --max-time 30 "http://127.0.0.1:2478$1" "${@:2}"
}

check_proxy() {
  local endpoints=127.0.0.1:2478 c=$work/certs
  "$kvnode" certs --cluster 127.0.0.1:2480 --dir "$c" >/dev/null
  local member=("$kvnode" --cluster 127.0.0.1:2480 --port 2479 --data-dir "$work/secured"
    --tls-cert "$c/member-1.crt" --tls-key "$c/member-1.key" --tls-client-ca "$c/ca.crt")
  start secured "${member[@]}"
  cat "$c"/client.{crt,key} >"$c/client.pem"
  cat >"$work/haproxy.cfg" <<END
listen all
  mode http
  bind $endpoints
  default-server ssl ssl-max-ver TLSv1.2 ca-file $c/ca.crt crt $c/client.pem
  server one 127.0.0.1:2479 alpn h2,http/1.1
END
  start haproxy /usr/sbin/haproxy -db -f "$work/haproxy.cfg"
  within 60 by_proxy /readyz/linearizable_read >/dev/null || fail "the member is not ready"
  prints OK put a 1
  [[ $(by_proxy /v3/kv/range --data '{"key":"YQ=="}') == *'"value":"MQ=="'* ]] \
    || fail "JSON does not pass the proxy"
  seq 100000 >"$work/value"
  by_proxy /kv/b --upload-file "$work/value" && by_proxy /kv/b | cmp - "$work/value" \
    || fail "a large value does not pass the proxy"
  by_proxy /_api/backup | "$kvnode" export - 2>&1 | grep ', 2 keys' >/dev/null \
    || fail "a backup does not pass the proxy"
  stop secured
  start secured "${member[@]}" --tls-min-version 1.3
  within 60 curl --silent --fail --cacert "$c/ca.crt" --cert "$c/client.pem" \
    https://127.0.0.1:2479/readyz >/dev/null || fail "the member does not serve TLS 1.3"
  ! by_proxy /readyz || fail "the member still allows TLS 1.2"
}
