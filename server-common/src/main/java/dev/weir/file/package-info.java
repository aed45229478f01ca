// SPDX-License-Identifier: Apache-2.0
/// Creates private directories and replaces files durably. The log engine does not use this
/// package, because its I/O must go through a disk that tests can simulate.
@NullMarked
package dev.weir.file;

import org.jspecify.annotations.NullMarked;
