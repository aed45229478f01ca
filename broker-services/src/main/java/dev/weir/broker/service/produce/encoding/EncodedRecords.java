// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.encoding;

import java.util.List;

/// Records that were encoded from JSON, in the order of their request.
///
/// @param chargedBytes the memory that was acquired from the caller's produce budget because the
///   records have grown; the receiver must release it
public record EncodedRecords(List<KeyAndValue> records, long chargedBytes) {}
