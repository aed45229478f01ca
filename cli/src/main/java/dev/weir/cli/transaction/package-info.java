// SPDX-License-Identifier: Apache-2.0
/// The command `weir transaction`, which shows and aborts transactions.
@NullMarked
package dev.weir.cli.transaction;

import org.jspecify.annotations.NullMarked;
