// SPDX-License-Identifier: Apache-2.0
/// Reads and writes cluster files: the YAML files of `weir export`, `weir diff` and `weir apply`.
/// [FileFormat] defines their structure once, for both the parser and the JSON Schema.
@NullMarked
package dev.weir.cli.apply.files;

import org.jspecify.annotations.NullMarked;
