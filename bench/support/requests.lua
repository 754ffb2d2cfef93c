-- Requests for wrk: POST or GET /pins/<cid>, each with another CID that holds its data, so that pinning needs no network.
--   wrk ... -s bench/support/requests.lua URL -- METHOD SEED [COUNT]      after COUNT CIDs the first comes again
-- The METHOD "ASK" posts the CID to the Pinning Service API. KEY in the environment is sent as the bearer token.
-- CIDS names a file with the CIDs to use instead.
local bit = require("bit")
local alphabet = "abcdefghijklmnopqrstuvwxyz234567"

local function base32(bytes)
  local text, rest, bits = {}, 0, 0
  local function put(value) text[#text + 1] = alphabet:sub(value + 1, value + 1) end
  for i = 1, #bytes do
    rest, bits = bit.bor(bit.lshift(bit.band(rest, 31), 8), bytes:byte(i)), bits + 8
    while bits >= 5 do
      bits = bits - 5
      put(bit.band(bit.rshift(rest, bits), 31))
    end
  end
  if bits > 0 then put(bit.band(bit.lshift(rest, 5 - bits), 31)) end
  return table.concat(text)
end

local method, seed, count, sent = "GET", "00", 1e9, 0
local listed = {}

function init(arguments)
  for cid in io.lines(os.getenv("CIDS") or "/dev/null") do listed[#listed + 1] = cid end
  method, seed, count = arguments[1], arguments[2], tonumber(arguments[3] or 1e9)
  if (os.getenv("KEY") or "") ~= "" then wrk.headers["Authorization"] = "Bearer " .. os.getenv("KEY") end
end

function request()
  local data = string.format("%s%010d", seed, sent % count)
  sent = sent + 1
  -- CIDv1, raw, identity hash
  local cid = #listed > 0 and listed[sent % #listed + 1] or "b" .. base32("\1\85\0" .. string.char(#data) .. data)
  if method == "ASK" then return wrk.format("POST", "/pins", nil, '{"cid":"' .. cid .. '"}') end
  return wrk.format(method, "/pins/" .. cid)
end

function done(summary, latency)
  local errors = summary.errors
  io.write(string.format("%9.0f/s   p50 %6.2f ms   p99 %6.2f ms   %d failed\n", summary.requests / summary.duration * 1e6,
    latency:percentile(50) / 1000, latency:percentile(99) / 1000, errors.status + errors.connect + errors.read + errors.write + errors.timeout))
end
