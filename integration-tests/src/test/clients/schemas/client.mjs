// SPDX-License-Identifier: Apache-2.0
// Uses the schema registry through Confluent's JavaScript client, for SchemaClientsIT.
//
//   client.mjs write URL [USER:PASSWORD]   checks the client's calls, and prints serialized records
//   client.mjs read URL [USER:PASSWORD]    checks that the records on standard input have their expected content
//
// A record is a line of JSON with its topic, its value and schema header in Base64, and its expected content.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { createFileRegistry, createMutableRegistry, fromJson, toJson } from "@bufbuild/protobuf";
import { FileDescriptorProtoSchema, file_google_protobuf_timestamp } from "@bufbuild/protobuf/wkt";
import confluent from "@confluentinc/schemaregistry";

const [command, url, login] = process.argv.slice(2);
const VALUE = confluent.SerdeType.VALUE;

// Every step has a client of its own, because a client answers from its cache if it can.
function connect(userInfo = login) {
  const basicAuthCredentials = userInfo ? { credentialsSource: "USER_INFO", userInfo } : undefined;
  return new confluent.SchemaRegistryClient({ baseURLs: [url], basicAuthCredentials });
}

// Builds the descriptors that generated code would contain.
function protobufTypes() {
  const label = "LABEL_OPTIONAL";
  const field = (name, number, type, more) => ({ name, jsonName: name, number, type, label, ...more });
  const file = (name, more) =>
    fromJson(FileDescriptorProtoSchema, { name, package: "shop", syntax: "proto3", ...more });
  const money = file("shop/money.proto", {
    messageType: [{ name: "Money", field: [field("cents", 1, "TYPE_INT32")] }],
  });
  const order = {
    name: "Order",
    field: [
      field("price", 1, "TYPE_MESSAGE", { typeName: ".shop.Money" }),
      field("time", 2, "TYPE_MESSAGE", { typeName: ".google.protobuf.Timestamp" }),
      field("labels", 3, "TYPE_MESSAGE", { typeName: ".shop.Order.LabelsEntry", label: "LABEL_REPEATED" }),
    ],
    nestedType: [
      { name: "Line", field: [field("quantity", 1, "TYPE_INT32")] },
      {
        name: "LabelsEntry",
        field: [field("key", 1, "TYPE_STRING"), field("value", 2, "TYPE_STRING")],
        options: { mapEntry: true },
      },
      { name: "AfterMap", field: [field("weight", 1, "TYPE_INT32")] },
    ],
  };
  const orders = file("shop/order.proto", {
    dependency: [money.name, "google/protobuf/timestamp.proto"],
    messageType: [order, { name: "Refund", field: [field("reason", 1, "TYPE_STRING")] }],
  });
  const resolve = (name) => (name === money.name ? money : file_google_protobuf_timestamp);
  return createMutableRegistry(createFileRegistry(orders, resolve));
}

const types = protobufTypes();
const avroRecord = (name, fields) => ({ schema: JSON.stringify({ type: "record", name, fields }) });
const jsonObject = (properties) => ({ schemaType: "JSON", schema: JSON.stringify({ type: "object", properties }) });

async function checkRecord({ format, topic, value, header, message, expected }) {
  const deserializer = new confluent[`${format}Deserializer`](connect(), VALUE, {});
  const headers = header ? { __value_schema_id: Buffer.from(header, "base64") } : {};
  const data = await deserializer.deserialize(topic, Buffer.from(value, "base64"), headers);
  const actual = message ? toJson(types.getMessage(message), data) : JSON.parse(JSON.stringify(data));
  assert.deepEqual(actual, expected);
}

async function writeRecord(format, topic, config, expected, message) {
  const options = message ? { ...config, registry: types } : config;
  const serializer = new confluent[`${format}Serializer`](connect(), VALUE, options);
  const headers = {};
  const data = message ? fromJson(types.getMessage(message), expected) : expected;
  const value = (await serializer.serialize(topic, data, headers)).toString("base64");
  const record = { format, topic, value, header: headers.__value_schema_id?.toString("base64"), message, expected };
  await checkRecord(record);
  console.log(JSON.stringify(record));
}

async function writeRecords() {
  const order = { price: { cents: 250 }, time: "2026-03-01T14:30:00Z", labels: { gift: "für Zoë" } };
  const configs = [
    { autoRegisterSchemas: true },
    { autoRegisterSchemas: false },
    { useLatestVersion: true },
    { autoRegisterSchemas: true, schemaIdSerializer: confluent.HeaderSchemaIdSerializer },
  ];
  for (const config of configs) {
    await writeRecord("Avro", "shop-avro", config, order);
    await writeRecord("Json", "shop-json", config, order);
    await writeRecord("Protobuf", "shop-protobuf", config, order, "shop.Order");
    await writeRecord("Protobuf", "shop-protobuf", config, { reason: "late" }, "shop.Refund");
    await writeRecord("Protobuf", "shop-protobuf", config, { quantity: 3 }, "shop.Order.Line");
    await writeRecord("Protobuf", "shop-protobuf", config, { weight: 7 }, "shop.Order.AfterMap");
  }
}

async function writeWithReference(format, name, referenced, referrer) {
  const topic = `shop-${format.toLowerCase()}-reference`;
  const subject = `shop/${name}`;
  await connect().register(subject, referenced);
  await connect().register(`${topic}-value`, { ...referrer, references: [{ name, subject, version: 1 }] });
  await writeRecord(format, topic, { useLatestVersion: true, validate: true }, { price: { cents: 250 } });
  await assert.rejects(connect().deleteSubject(subject), { status: 422, errorCode: 42206 });
}

async function checkEvolution() {
  const subject = "shop-js-value";
  const id = { name: "id", type: "int" };
  const first = { ...avroRecord("Order", [id]), metadata: { properties: { release: "1" } } };
  const compatible = avroRecord("Order", [id, { name: "note", type: "string", default: "" }]);
  const incompatible = avroRecord("Order", [id, { name: "city", type: "string" }]);

  await connect().register(subject, first);
  assert.equal(await connect().updateCompatibility(subject, "FULL"), "FULL");
  assert.equal(await connect().getCompatibility(subject), "FULL");
  assert.equal(await connect().testSubjectCompatibility(subject, compatible), true);
  assert.equal(await connect().testCompatibility(subject, 1, incompatible), false);
  await assert.rejects(connect().register(subject, incompatible), { status: 409, message: /city/ });
  await connect().register(subject, { ...compatible, metadata: { properties: { release: "2" } } });
  assert.deepEqual(await connect().getAllVersions(subject), [1, 2]);
  assert.equal((await connect().getLatestWithMetadata(subject, { release: "1" })).version, 1);
  assert.deepEqual(await connect().deleteSubject(subject), [1, 2]);
  assert.deepEqual(await connect().deleteSubject(subject, true), [1, 2]);
  await assert.rejects(connect().getAllVersions(subject), { status: 404, errorCode: 40401 });
}

if (command === "write") {
  await writeRecords();
  await writeWithReference(
    "Avro",
    "Money",
    avroRecord("Money", [{ name: "cents", type: "int" }]),
    avroRecord("Order", [{ name: "price", type: "Money" }]),
  );
  await writeWithReference(
    "Json",
    "money.json",
    jsonObject({ cents: { type: "integer" } }),
    jsonObject({ price: { $ref: "money.json" } }),
  );
  await checkEvolution();
  if (login) {
    await assert.rejects(connect().register("payroll-value", { schema: '"int"' }), { status: 403, errorCode: 40301 });
    await assert.rejects(connect(`${login}-wrong`).getAllSubjects(), { status: 401 });
  }
} else {
  for await (const line of createInterface({ input: process.stdin })) {
    await checkRecord(JSON.parse(line));
    console.log("ok");
  }
}
