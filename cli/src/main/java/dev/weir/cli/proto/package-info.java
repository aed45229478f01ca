// SPDX-License-Identifier: Apache-2.0
/// The command `weir proto`, which exports the `.proto` files of the gRPC API.
@NullMarked
package dev.weir.cli.proto;

import org.jspecify.annotations.NullMarked;
