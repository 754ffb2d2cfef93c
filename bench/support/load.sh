# Sourced: the load that v1.1.6 was measured with, wrk with one thread, and the yardstick of the machine.
command -v wrk >/dev/null || { echo "wrk is needed: apt-get install wrk" >&2; exit 1; }

# requests URL CONNECTIONS METHOD SEED [COUNT]: DURATION (5) seconds of requests for pins or their statuses
requests() {
  printf '%-5s%3d connections' "$3" "$2"
  wrk -t1 -c"$2" -d"${DURATION:-5}" -s bench/support/requests.lua "$1" -- "${@:3}" | grep 'failed$'
}

# Machines of one kind differ by more than two times in what a system call costs, so rates are compared with that of a server that does nothing else.
# Where v1.1.6 was measured, it answered 43300 requests a second.
yardstick() {
  local server
  node -e 'const answer = "{\"answer\":\"thirty bytes long!\"}"
    require("http").createServer((_, response) => {
      response.writeHead(200, { "Content-Type": "application/json", "Content-Length": answer.length })
      response.end(answer)
    }).listen(27999, "127.0.0.1")' &
  server=$!
  until (exec 3<>/dev/tcp/127.0.0.1/27999) 2>/dev/null; do
    kill -0 "$server" 2>/dev/null || { echo "the yardstick's server did not start" >&2; return 1; }
    sleep 0.1
  done
  echo "yardstick, a bare Node.js server:"
  requests http://127.0.0.1:27999 32 GET 00
  kill "$server"
}
