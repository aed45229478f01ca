// SPDX-License-Identifier: Apache-2.0
/// The HTTP transports of the web console, the metrics endpoint and the schema registry's REST API.
/// [HttpConnection] reads and writes one HTTP/1 connection, and [HttpProtocol] divides its requests
/// among the applications at the client port. [Http2RequestRouter] separates REST requests from the
/// gRPC calls of an HTTP/2 connection.
@NullMarked
package dev.weir.broker.http;

import org.jspecify.annotations.NullMarked;
