// SPDX-License-Identifier: Apache-2.0
/// The HTTP/1 transport that the web console, the metrics endpoint and the schema registry's REST
/// API share. [HttpConnection] reads and writes one connection, and [HttpProtocol] divides the
/// requests at the client port among the applications.
@NullMarked
package dev.weir.broker.http;

import org.jspecify.annotations.NullMarked;
