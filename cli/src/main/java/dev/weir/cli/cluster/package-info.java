// SPDX-License-Identifier: Apache-2.0
/// The command `weir cluster`, with its subcommands for nodes, health, voters, leader elections and
/// upgrades.
@NullMarked
package dev.weir.cli.cluster;

import org.jspecify.annotations.NullMarked;
