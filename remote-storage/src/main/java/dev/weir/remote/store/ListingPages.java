// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/// Follows the pages of a listing. Only a missing continuation token ends it: a store can return an
/// empty page although more follow, for example after it has skipped many delete markers.
final class ListingPages {

    private ListingPages() {}

    /// Passes each page to `visitor` until that returns false.
    ///
    /// @param request returns the page for a token, or the first page for none
    /// @param continuation returns the token for the page after its argument
    /// @return whether the visitor accepted all pages
    static <P> boolean visitWhile(
            Function<Optional<String>, P> request,
            Function<P, Optional<String>> continuation,
            Predicate<P> visitor) {
        Optional<String> token = Optional.empty();
        do {
            var page = request.apply(token);
            if (!visitor.test(page)) {
                return false;
            }
            token = continuation.apply(page);
        } while (token.isPresent());
        return true;
    }
}
