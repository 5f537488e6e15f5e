// node service.mjs NAME PORT [TARGET]: registers as NAME, forwards requests to TARGET, and drains on SIGTERM.
import { once } from "node:events";
import http from "node:http";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const agent = `http://${process.env.AGENT?.replace("http://", "") ?? "127.0.0.1:2379"}`;

/** @type {{address: string, port: number, weight: number}[]} */
let endpoints = [];

/**
 * Sends a request to the agent, and returns whether it has succeeded.
 * @param {string} method
 * @param {string} path
 * @param {object} [body]
 */
async function call(method, path, body) {
  try {
    const response = await fetch(agent + path, { method, body: JSON.stringify(body), signal: AbortSignal.timeout(5000) });
    const reason = await response.text();
    if (!response.ok && response.status !== 404) console.error(`${method} ${path}: ${reason}`);
    return response.ok;
  } catch (error) {
    console.error(`${method} ${path}: ${(error instanceof Error && error.cause) || error}`);
    return false;
  }
}

/**
 * Returns when clients have stopped using the instance.
 * @param {string} name
 * @param {number} port
 * @param {AbortSignal} stopping
 */
async function keepRegistered(name, port, stopping) {
  const path = `/v1/services/${encodeURIComponent(name)}/instances/${encodeURIComponent(name)}-${port}`;
  const check = { id: `alive-${port}`, ttl: "10s", heartbeat: true, "initial-status": "passing" };
  while (!stopping.aborted) {
    if (!(await call("PUT", `${path}/checks/${check.id}`))) await call("PUT", `${path}?scope=agent`, { port, checks: [check] });
    await sleep(2500, null, { signal: stopping }).catch(() => {});
  }
  await call("DELETE", path);
  await sleep(3000);
}

/**
 * Follows a target. The last list stays while the agent is away.
 * @param {string} target
 * @param {(list: unknown) => void} onList
 */
async function follow(target, onList) {
  for (;;) {
    // The agent sends a comment every 15 s.
    const request = http.get(`${agent}/v1/services/${encodeURIComponent(target)}`, { headers: { accept: "text/event-stream" }, timeout: 40000 });
    request.on("timeout", () => request.destroy()).on("error", () => {});
    try {
      const [response] = await once(request, "response");
      if (response.statusCode !== 200) throw new Error(await text(response));
      for await (const line of createInterface(response)) {
        const event = line.startsWith("data:") && JSON.parse(line.slice(5));
        // An agent without a quorum may know less than this process.
        if (event && (event.endpoints.length > 0 || !event.stale)) onList((endpoints = event.endpoints));
      }
    } catch (error) {
      console.error(`following ${target}: ${error}`);
      request.destroy();
    }
    await sleep(500 + 1000 * Math.random());
  }
}

function pick() {
  let rest = Math.random() * endpoints.reduce((sum, each) => sum + each.weight, 0);
  return endpoints.find((each) => (rest -= each.weight) < 0);
}

/**
 * Returns the headers of a message, without those of its connection.
 * @param {http.IncomingMessage} message
 * @param {string[]} dropped further ones to leave out
 */
function headersOf(message, ...dropped) {
  return Object.fromEntries(Object.entries(message.headers).filter(([key]) => !["connection", "keep-alive", "upgrade", ...dropped].includes(key)));
}

/** @type {http.RequestListener} */
function forward(request, response) {
  const chosen = pick();
  if (!chosen) return void response.writeHead(502).end("no endpoints");
  // An agent trusts requests from its own host unless they are marked as forwarded.
  const headers = { ...headersOf(request, "expect"), via: "1.1 example" };
  const forwarded = http
    .request({ host: chosen.address, port: chosen.port, method: request.method, path: request.url, headers })
    .on("response", (body) => pipeline(body, response.writeHead(body.statusCode ?? 502, headersOf(body, "transfer-encoding")), () => {}))
    .on("error", (error) => (response.headersSent ? response.destroy() : response.writeHead(502).end(error.message)));
  request.pipe(forwarded);
  response.on("close", () => response.writableFinished || forwarded.destroy());
}

const [name, port, target] = process.argv.slice(2);
if (!Number(port)) {
  console.error("usage: node service.mjs NAME PORT [TARGET]");
  process.exit(2);
}
if (target) await new Promise((loaded) => follow(target, loaded));
const stopping = new AbortController();
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => stopping.abort());
const server = http.createServer(target ? forward : (_, response) => response.end(`${name}-${port}`));
await once(server.listen(Number(port)), "listening");
await keepRegistered(name, Number(port), stopping.signal);
server.close(() => process.exit());
