// SPDX-License-Identifier: Apache-2.0
/// Parses the network addresses in configuration files, requests and command lines, and checks
/// their ports.
@NullMarked
package dev.weir.address;

import org.jspecify.annotations.NullMarked;
