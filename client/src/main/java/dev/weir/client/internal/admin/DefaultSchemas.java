// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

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
import dev.weir.api.v1.FetchServiceGrpc;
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
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.RaiseNextSchemaIdResponse;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.RegisterSchemaResponse;
import dev.weir.api.v1.SchemaServiceGrpc;
import dev.weir.client.Schemas;
import dev.weir.client.internal.rpc.RetryingRpcClient;

/// Implements [Schemas] with unary gRPC calls. Thread-safe.
public final class DefaultSchemas implements Schemas {
    private final RetryingRpcClient rpc;

    public DefaultSchemas(RetryingRpcClient rpc) {
        this.rpc = rpc;
    }

    @Override
    public RegisterSchemaResponse registerSchema(RegisterSchemaRequest request) {
        return rpc.mutateIdempotently(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.registerSchema(request));
    }

    @Override
    public LookupSchemaResponse lookupSchema(LookupSchemaRequest request) {
        return rpc.query(SchemaServiceGrpc::newBlockingStub, stub -> stub.lookupSchema(request));
    }

    @Override
    public CheckSchemaCompatibilityResponse checkSchemaCompatibility(
            CheckSchemaCompatibilityRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.checkSchemaCompatibility(request));
    }

    @Override
    public GetSchemaResponse getSchema(GetSchemaRequest request) {
        return rpc.query(SchemaServiceGrpc::newBlockingStub, stub -> stub.getSchema(request));
    }

    @Override
    public GetSchemaVersionResponse getSchemaVersion(GetSchemaVersionRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.getSchemaVersion(request));
    }

    @Override
    public ListSubjectsResponse listSubjects(ListSubjectsRequest request) {
        return rpc.query(SchemaServiceGrpc::newBlockingStub, stub -> stub.listSubjects(request));
    }

    @Override
    public ListSchemaVersionsResponse listSchemaVersions(ListSchemaVersionsRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.listSchemaVersions(request));
    }

    @Override
    public ListSchemaReferrersResponse listSchemaReferrers(ListSchemaReferrersRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.listSchemaReferrers(request));
    }

    @Override
    public DeleteSchemaVersionsResponse deleteSchemaVersions(DeleteSchemaVersionsRequest request) {
        return rpc.mutate(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.deleteSchemaVersions(request));
    }

    @Override
    public GetSchemaSettingsResponse getSchemaSettings(GetSchemaSettingsRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.getSchemaSettings(request));
    }

    @Override
    public AlterSchemaSettingsResponse alterSchemaSettings(AlterSchemaSettingsRequest request) {
        return rpc.mutateIdempotently(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.alterSchemaSettings(request));
    }

    @Override
    public DescribeSchemaRegistryResponse describeSchemaRegistry(
            DescribeSchemaRegistryRequest request) {
        return rpc.query(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.describeSchemaRegistry(request));
    }

    @Override
    public RaiseNextSchemaIdResponse raiseNextSchemaId(RaiseNextSchemaIdRequest request) {
        return rpc.mutateIdempotently(
                SchemaServiceGrpc::newBlockingStub, stub -> stub.raiseNextSchemaId(request));
    }

    @Override
    public EncodeResponse encode(EncodeRequest request) {
        return rpc.query(ProduceServiceGrpc::newBlockingStub, stub -> stub.encode(request));
    }

    @Override
    public DecodeResponse decode(DecodeRequest request) {
        return rpc.query(FetchServiceGrpc::newBlockingStub, stub -> stub.decode(request));
    }
}
