// SPDX-License-Identifier: Apache-2.0
// @ts-check
// A worker of a share group, with only grpc-js and the .proto files. Arguments: HOST:PORT[,HOST:PORT..] TOPIC GROUP
const { readFileSync } = require("node:fs");
const { isIP } = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");
const { checkServerIdentity } = require("node:tls");
const { credentials, loadPackageDefinition, status } = require("@grpc/grpc-js");
const { loadSync } = require("@grpc/proto-loader");

// `weir proto protos` writes this directory.
const loaderOptions = { includeDirs: [`${__dirname}/protos`], defaults: true, longs: Number };
/** @type {any} */
const protos = loadPackageDefinition(loadSync("weir/v1/share.proto", loaderOptions));
const { ShareGroupService } = protos.weir.v1;

/** @typedef {(record: { value: Buffer }) => Promise<void>} Handler */

/** @type {Handler} */
async function ship(record) {
  console.log("shipping to", JSON.parse(String(record.value ?? "")).address.city);
}

/** @type {(node: any, topic: string, group: string, handle: Handler) => Promise<void>} */
async function receive(node, topic, group, handle) {
  const stream = node.receive();
  stream.write({ start: { group, topics: [topic] } });
  for await (const response of stream) {
    for (const failure of response.failures) console.error("not acknowledged:", failure.error.message);
    for (const { deliveryId, record } of response.deliveries) {
      try {
        await handle(record);
        stream.write({ accept: [deliveryId] });
      } catch (error) {
        if (error instanceof SyntaxError) {
          stream.write({ reject: [{ deliveryId, reason: error.message }] }); // A retry cannot help a malformed job.
        } else {
          console.error("job failed:", String(error));
          stream.write({ release: [{ deliveryId }] });
        }
      }
    }
  }
}

/**
 * Continues on the next node after a temporary error.
 * @type {(addresses: string[], topic: string, group: string, handle: Handler) => Promise<void>}
 */
async function work(addresses, topic, group, handle) {
  for (let attempt = 0; ; attempt++) {
    const node = connect(addresses[attempt % addresses.length]);
    try {
      await receive(node, topic, group, handle);
    } catch (/** @type {any} */ error) {
      const reason = error.metadata?.get("weir-reason")[0];
      const retriable = [status.UNAVAILABLE, status.ABORTED, status.DEADLINE_EXCEEDED];
      if (!reason) retriable.push(status.CANCELLED, status.INTERNAL, status.UNKNOWN); // From a proxy or the transport.
      const isBusy = ["NODE_OVERLOADED", "QUOTA_EXCEEDED"].includes(reason);
      if (!isBusy && !retriable.includes(error.code)) throw error;
      console.error("retrying after", reason ?? "", error.message);
    } finally {
      node.close();
    }
    await sleep(1_000);
  }
}

/**
 * Uses TLS and the certificate in the directory $WEIR_PROFILE, if that is set.
 * @param {string} address
 */
function connect(address, profile = process.env.WEIR_PROFILE) {
  /** @type {Record<string, number | string>} */
  const options = { "grpc.keepalive_time_ms": 10_000 }; // Pings detect a node that hangs.
  if (!profile) return new ShareGroupService(address, credentials.createInsecure(), options);
  const [ca, key, certificate] = ["ca.crt", "tls.key", "tls.crt"].map(name => readFileSync(`${profile}/${name}`));
  const host = address.replace(/:\d+$|[[\]]/g, "");
  // grpc-js sends the host as the TLS server name, where Node.js refuses an IP address.
  if (isIP(host)) options["grpc.ssl_target_name_override"] = "ip.invalid";
  /** @type {typeof checkServerIdentity} */
  const verify = (_, peer) => checkServerIdentity(host, peer);
  const tls = credentials.createSsl(ca, key, certificate, { checkServerIdentity: verify });
  return new ShareGroupService(address, tls, options);
}

const [addresses, topic, group] = process.argv.slice(2);
work(addresses.split(","), topic, group, ship);
