// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.AlterSchemaSettingsResponse;
import dev.weir.api.v1.CheckSchemaCompatibilityRequest;
import dev.weir.api.v1.CheckSchemaCompatibilityResponse;
import dev.weir.api.v1.DecodeRequest;
import dev.weir.api.v1.DecodeResponse;
import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.DeleteSchemaVersionsResponse;
import dev.weir.api.v1.DescribeSchemaRegistryRequest;
import dev.weir.api.v1.DescribeSchemaRegistryResponse;
import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.EncodeResponse;
import dev.weir.api.v1.GetSchemaRequest;
import dev.weir.api.v1.GetSchemaResponse;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaSettingsResponse;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.GetSchemaVersionResponse;
import dev.weir.api.v1.ListSchemaReferrersRequest;
import dev.weir.api.v1.ListSchemaReferrersResponse;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.ListSchemaVersionsResponse;
import dev.weir.api.v1.ListSubjectsRequest;
import dev.weir.api.v1.ListSubjectsResponse;
import dev.weir.api.v1.LookupSchemaRequest;
import dev.weir.api.v1.LookupSchemaResponse;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.RaiseNextSchemaIdResponse;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.RegisterSchemaResponse;

/// A client for the cluster's schema registry. A *subject* is a named sequence of schema versions,
/// such as `orders-value`. The methods take and return the messages of the gRPC API.
///
/// Each method blocks, and retries temporary errors until the request timeout. It then throws a
/// [ClientException], as it does for a rejection. An unavailable registry is never reported as
/// [ErrorReasons#SCHEMA_NOT_FOUND].
///
/// Thread-safe.
public interface Schemas {

    /// Adds a version to a subject, or returns the version that already has the schema.
    RegisterSchemaResponse registerSchema(RegisterSchemaRequest request);

    /// Finds the version of a subject that has a schema.
    LookupSchemaResponse lookupSchema(LookupSchemaRequest request);

    /// Tests a schema against a subject without registering it.
    CheckSchemaCompatibilityResponse checkSchemaCompatibility(
            CheckSchemaCompatibilityRequest request);

    /// Returns a schema by its id or GUID.
    GetSchemaResponse getSchema(GetSchemaRequest request);

    /// Returns one version of a subject.
    GetSchemaVersionResponse getSchemaVersion(GetSchemaVersionRequest request);

    /// Returns a page of the subjects that the caller may describe, sorted by name.
    ListSubjectsResponse listSubjects(ListSubjectsRequest request);

    /// Returns a page of the versions that the caller may describe, sorted by subject and version.
    ListSchemaVersionsResponse listSchemaVersions(ListSchemaVersionsRequest request);

    /// Returns the ids of the schemas that refer to a version.
    ListSchemaReferrersResponse listSchemaReferrers(ListSchemaReferrersRequest request);

    /// Deletes one or all versions of a subject.
    ///
    /// @throws ClientException.OutcomeUnknown if the request got no response; it is not repeated
    DeleteSchemaVersionsResponse deleteSchemaVersions(DeleteSchemaVersionsRequest request);

    /// Returns the settings of a subject or of the registry.
    GetSchemaSettingsResponse getSchemaSettings(GetSchemaSettingsRequest request);

    /// Changes settings. After a retry, the returned previous settings may include the change.
    AlterSchemaSettingsResponse alterSchemaSettings(AlterSchemaSettingsRequest request);

    /// Returns the size of the registry and its highest id.
    DescribeSchemaRegistryResponse describeSchemaRegistry(DescribeSchemaRegistryRequest request);

    /// Ensures that the registry assigns no id below the given one from now on.
    RaiseNextSchemaIdResponse raiseNextSchemaId(RaiseNextSchemaIdRequest request);

    /// Converts JSON keys and values to Confluent's wire format, without writing them.
    EncodeResponse encode(EncodeRequest request);

    /// Converts records to JSON. At the size limit, the response covers only the first records.
    DecodeResponse decode(DecodeRequest request);
}
