// SPDX-License-Identifier: Apache-2.0
/// The checksummed envelope of checkpoint files, producer snapshots and backup manifests.
@NullMarked
package dev.weir.common.checksum;

import org.jspecify.annotations.NullMarked;
