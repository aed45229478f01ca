// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// The table of the REST API's methods and paths.
final class RestRoutes {

    private static final List<Route> ROUTES =
            List.of(
                    route("GET", "schemas/ids/*", SchemaHandlers::get),
                    route("GET", "schemas/ids/*/schema", SchemaHandlers::getText),
                    route("GET", "schemas/ids/*/subjects", SchemaHandlers::listSubjects),
                    route("GET", "schemas/ids/*/versions", SchemaHandlers::listVersions),
                    route("GET", "schemas/guids/*", SchemaHandlers::get),
                    route("GET", "schemas/guids/*/ids", SchemaHandlers::listIds),
                    route("GET", "schemas/types", SchemaHandlers::listTypes),
                    route("GET", "schemas", SchemaHandlers::list),
                    route("GET", "subjects", SubjectHandlers::list),
                    route("POST", "subjects/*", SubjectHandlers::lookup),
                    route("DELETE", "subjects/*", SubjectHandlers::delete),
                    route("GET", "subjects/*/metadata", SubjectHandlers::findByMetadata),
                    route("GET", "subjects/*/versions", SubjectHandlers::listVersions),
                    route("POST", "subjects/*/versions", SubjectHandlers::register),
                    route("GET", "subjects/*/versions/*", SubjectHandlers::getVersion),
                    route("DELETE", "subjects/*/versions/*", SubjectHandlers::deleteVersion),
                    route("GET", "subjects/*/versions/*/schema", SubjectHandlers::getText),
                    route(
                            "GET",
                            "subjects/*/versions/*/referencedby",
                            SubjectHandlers::listReferrers),
                    route(
                            "POST",
                            "compatibility/subjects/*/versions",
                            CompatibilityHandlers::checkSubject),
                    route(
                            "POST",
                            "compatibility/subjects/*/versions/*",
                            CompatibilityHandlers::checkVersion),
                    route("GET", "config", SettingsHandlers::getConfig),
                    route("PUT", "config", SettingsHandlers::setConfig),
                    route("DELETE", "config", SettingsHandlers::deleteConfig),
                    route("GET", "config/*", SettingsHandlers::getConfig),
                    route("PUT", "config/*", SettingsHandlers::setConfig),
                    route("DELETE", "config/*", SettingsHandlers::deleteConfig),
                    route("GET", "mode", SettingsHandlers::getMode),
                    route("PUT", "mode", SettingsHandlers::setMode),
                    route("DELETE", "mode", SettingsHandlers::deleteMode),
                    route("GET", "mode/*", SettingsHandlers::getMode),
                    route("PUT", "mode/*", SettingsHandlers::setMode),
                    route("DELETE", "mode/*", SettingsHandlers::deleteMode),
                    route("GET", "contexts", call -> call.respond("[\".\"]")),
                    new Route("GET", List.of(), call -> call.respond("{}")));

    /// Translates a request into calls of the schema service, and writes the response. It may throw
    /// an error instead of failing its result.
    interface Handler {
        CompletableFuture<Void> handle(RestCall call);
    }

    /// A handler with its path, in which `*` stands for any segment that is not empty.
    private record Route(String method, List<String> path, Handler handler) {
        boolean matches(List<String> segments) {
            boolean matches = segments.size() == path.size();
            for (int i = 0; matches && i < path.size(); i++) {
                var segment = segments.get(i);
                matches =
                        path.get(i).equals("*") ? !segment.isEmpty() : path.get(i).equals(segment);
            }
            return matches;
        }
    }

    private RestRoutes() {}

    private static Route route(String method, String path, Handler handler) {
        return new Route(method, List.of(path.split("/", -1)), handler);
    }

    /// Returns the handler of a request.
    ///
    /// @throws RestException if the API lacks the path or the method
    static Handler find(String method, RequestTarget target) {
        var allowed = new ArrayList<String>();
        for (var route : ROUTES) {
            if (route.matches(target.segments())) {
                if (route.method.equals(method.equals("HEAD") ? "GET" : method)) {
                    return route.handler;
                }
                allowed.add(route.method);
            }
        }
        throw allowed.isEmpty()
                ? RestException.unknownPath()
                : new RestException(405, "This path allows only the methods " + allowed);
    }
}
