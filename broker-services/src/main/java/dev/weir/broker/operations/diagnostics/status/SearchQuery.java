// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;

/// The parameters of a search of topics or groups.
///
/// @param nameContains text that the name must contain, ignoring case; empty matches all
/// @param skip the number of leading rows to omit
public record SearchQuery<F extends Enum<F>, O>(
        String nameContains, F filter, O order, boolean ascending, int skip, int limit) {
    /// The maximum length in UTF-16 code units, which no name exceeds. There is a limit because
    /// lower-casing some letters takes quadratic time.
    private static final int MAX_LENGTH = 1_024;

    /// One page of a search.
    ///
    /// @param matches the number of matching rows on all pages
    /// @param countsByFilter the number of rows that match the search text, by the ordinal of each
    ///   filter
    public record Page<R>(List<R> rows, int matches, Map<Integer, Integer> countsByFilter) {}

    /// Filters, sorts and paginates the rows that the caller may see.
    ///
    /// @param names returns the names to search in, beginning with the row's own, which breaks ties
    /// @param comparator the ascending order for [#order]
    <R> Page<R> run(
            List<R> rows,
            Function<R, List<String>> names,
            BiPredicate<F, R> matchesFilter,
            Comparator<R> comparator) {
        var substring = lowerCase("name_contains", nameContains);
        Predicate<String> contains = name -> name.toLowerCase(Locale.ROOT).contains(substring);
        var named =
                rows.stream().filter(row -> names.apply(row).stream().anyMatch(contains)).toList();
        var counts = new TreeMap<Integer, Integer>();
        for (var each : filter.getDeclaringClass().getEnumConstants()) {
            counts.put(
                    counts.size(),
                    (int) named.stream().filter(row -> matchesFilter.test(each, row)).count());
        }
        var sorting =
                (ascending ? comparator : comparator.reversed())
                        .thenComparing(row -> names.apply(row).getFirst());
        var found =
                named.stream()
                        .filter(row -> matchesFilter.test(filter, row))
                        .sorted(sorting)
                        .toList();
        return new Page<>(found.stream().skip(skip).limit(limit).toList(), found.size(), counts);
    }

    /// Returns `text` in lower case.
    ///
    /// @throws ApiException `INVALID_REQUEST` for `field` if the text is too long
    static String lowerCase(String field, String text) {
        if (text.length() > MAX_LENGTH) {
            throw new ApiException(
                    ApiError.badField(
                            field,
                            "has " + text.length() + " characters; the limit is " + MAX_LENGTH));
        }
        return text.toLowerCase(Locale.ROOT);
    }
}
