// SPDX-License-Identifier: Apache-2.0
/// The HTTP server of the web console. [ConsoleServer] routes requests to static files
/// ([StaticFileHandler]), to the gRPC API in JSON form ([JsonGrpcBridge]), and to a stream of
/// server-sent events ([ConsoleEventStream]). [ConsoleLogin] identifies the callers, and keeps the
/// sessions of browsers in a [SessionStore].
///
/// The static files are classpath resources under `console/`. They contain no cluster data and get
/// everything through these endpoints.
@NullMarked
package dev.weir.broker.console;

import org.jspecify.annotations.NullMarked;
