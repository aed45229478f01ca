// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.sun.net.httpserver.Headers;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Protects the HTTP endpoints of a node against cross-site requests and DNS rebinding by other web
/// pages in the operator's browser. Each method returns the reason to reject a request, or empty to
/// accept it. Thread-safe.
///
/// - **DNS rebinding.** A foreign page can make its own host name resolve to this node. The browser
///   then treats the node as that page's origin, but still sends the foreign name in `Host`.
/// - **Cross-site requests.** Browsers label them with `Sec-Fetch-Site`, but only towards HTTPS and
///   loopback addresses. Elsewhere a GET must carry [#COOKIE], which the static pages set and which
///   browsers do not send cross-site. A POST must be JSON, which a browser sends cross-site only
///   after a CORS preflight that the console never grants.
///
/// @param allowedHosts the host names allowed besides IP addresses and `localhost`, in lower case
public record OriginValidator(Set<String> allowedHosts) {

    /// Not a secret: only its presence matters, and a foreign page cannot add it to a request.
    private static final String COOKIE = "weir-same-site=1";

    /// The `Set-Cookie` header of static pages.
    static final String SET_COOKIE = COOKIE + "; SameSite=Strict; HttpOnly";

    private static final Pattern ADDRESS =
            Pattern.compile("\\[[0-9a-f:.%]+]|\\d{1,3}(\\.\\d{1,3}){3}");

    private static final Optional<String> CROSS_SITE =
            Optional.of("cross-origin requests to this node are not allowed");

    /// Returns a validator that also allows `hosts`, which are in lower case.
    public OriginValidator allowing(List<String> hosts) {
        return new OriginValidator(
                Stream.concat(allowedHosts.stream(), hosts.stream())
                        .collect(Collectors.toUnmodifiableSet()));
    }

    /// Checks a request for a static page. These alone can be reached by a link from another site.
    Optional<String> checkPage(Headers headers) {
        boolean isNavigation = "navigate".equals(headers.getFirst("Sec-Fetch-Mode"));
        return checkHost(headers).or(() -> isNavigation ? Optional.empty() : checkSite(headers));
    }

    /// Checks a POST request; the caller must also require the JSON content type.
    Optional<String> checkCall(Headers headers) {
        return checkHost(headers).or(() -> checkSite(headers));
    }

    /// Checks a GET request that makes the node do work.
    Optional<String> checkQuery(Headers headers) {
        boolean lacksSameSiteProof =
                isBrowser(headers)
                        && !headers.containsKey("Sec-Fetch-Site")
                        && headers.getOrDefault("Cookie", List.of()).stream()
                                .noneMatch(cookies -> cookies.contains(COOKIE));
        return checkCall(headers).or(() -> lacksSameSiteProof ? CROSS_SITE : Optional.empty());
    }

    /// Checks a request for `/metrics`. Only browsers are restricted, so that Prometheus can scrape
    /// by any host name.
    public Optional<String> checkMetrics(Headers headers) {
        return isBrowser(headers) ? checkCall(headers) : Optional.empty();
    }

    /// Checks a request for the schema registry like one for `/metrics`. No page uses that API, so
    /// it also rejects every request that names a page as its origin.
    public Optional<String> checkRegistry(Iterable<Map.Entry<String, String>> fields) {
        var headers = new Headers();
        fields.forEach(field -> headers.add(field.getKey(), field.getValue()));
        return headers.containsKey("Origin") ? CROSS_SITE : checkMetrics(headers);
    }

    /// Returns whether a browser has sent the request.
    ///
    /// Some browsers let a page replace `User-Agent` in same-origin requests, but they still send
    /// `Accept-Language`, which scrapers and command-line tools do not.
    static boolean isBrowser(Headers headers) {
        var agent = headers.getFirst("User-Agent");
        var language = headers.getFirst("Accept-Language");
        return (agent != null && agent.startsWith("Mozilla/"))
                // Node.js sends "*".
                || (language != null && !(language.equals("*") && "node".equals(agent)))
                || headers.containsKey("Sec-Fetch-Site");
    }

    private static Optional<String> checkSite(Headers headers) {
        var site = headers.getFirst("Sec-Fetch-Site");
        boolean isSameOrigin = site == null || site.equals("same-origin") || site.equals("none");
        return isSameOrigin ? Optional.empty() : CROSS_SITE;
    }

    private Optional<String> checkHost(Headers headers) {
        var host = hostName(headers.getFirst("Host"));
        return isAllowed(host)
                ? Optional.empty()
                : Optional.of(
                        "the host name "
                                + host
                                + " is not allowed: use the node's address, or add the name to"
                                + " console.allowed.hosts");
    }

    private boolean isAllowed(String host) {
        return host.equals("localhost")
                || host.endsWith(".localhost")
                || ADDRESS.matcher(host).matches()
                || allowedHosts.contains(host);
    }

    private static String hostName(@Nullable String host) {
        return host == null ? "" : host.toLowerCase(Locale.ROOT).replaceFirst(":\\d*$", "");
    }
}
