// SPDX-License-Identifier: Apache-2.0
/// The command `weir cluster init`, which writes the configuration files, certificates and data
/// directories of a new cluster.
@NullMarked
package dev.weir.cli.init;

import org.jspecify.annotations.NullMarked;
