// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.schema.SchemaType;

import java.util.List;
import java.util.Optional;

/// A subject without the content of its schemas.
///
/// @param versions the versions that are not deleted, in ascending order
/// @param deletedVersions the soft-deleted versions, in ascending order
/// @param latestId the schema id of the last of `versions`, or 0 if there is none
/// @param type the type of that schema
/// @param settings the subject's own settings
public record SubjectSummary(
        String subject,
        List<Integer> versions,
        List<Integer> deletedVersions,
        int latestId,
        Optional<SchemaType> type,
        SchemaSettings settings) {}
