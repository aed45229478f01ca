// SPDX-License-Identifier: Apache-2.0
/// The protocol adapter for Confluent's schema registry REST API. [RestExchange] applies the node's
/// logins and limits to an HTTP request, and [RestRoutes] selects the handler that translates it
/// into calls of the schema service.
@NullMarked
package dev.weir.broker.rest;

import org.jspecify.annotations.NullMarked;
