// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

/// Selects a page of schema versions.
///
/// @param subject a prefix of the subjects' names or, if `isExact`, one subject
/// @param isLatestOnly whether to return only the highest matching version of each subject
/// @param omitsContent whether to leave each definition empty, except for its type
/// @param afterSubject the last subject of the previous page, or empty
/// @param afterVersion the last version of the previous page, or 0
/// @param allowsStale whether to accept a page that may lack the latest changes
public record VersionQuery(
        String subject,
        boolean isExact,
        boolean includesDeleted,
        boolean isLatestOnly,
        boolean omitsContent,
        String afterSubject,
        int afterVersion,
        boolean allowsStale) {

    /// Returns the same page of an exact query for another subject.
    public VersionQuery withSubject(String other) {
        return new VersionQuery(
                other,
                isExact,
                includesDeleted,
                isLatestOnly,
                omitsContent,
                afterSubject.equals(subject) ? other : afterSubject,
                afterVersion,
                allowsStale);
    }
}
