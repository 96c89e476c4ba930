"""Calls every operation of S3 that boto3 has, and prints for each one whether it works.

Each line has an operation and "yes", or the code of the server's error. Operations that work are checked: what they
have changed is read back. Operations that no test here knows get the smallest valid request.
"""
import datetime
import os
import sys
import urllib.request

import boto3
from botocore import xform_name
from botocore.exceptions import ClientError

BUCKET, KEY = "operations", "folder/a"
PART = b"0123456789abcdef" * 327680  # 5 MiB, the smallest part that another one may follow

s3 = boto3.client("s3", endpoint_url=os.environ["URL"])
results = {}  # by operation: "yes", a code, or what was wrong


def call(operation, want=lambda answer: True, **args):
    """Calls an operation, records the result, and returns the response, which want validates."""
    args = {"Bucket": BUCKET, **args} if operation != "ListBuckets" else args
    try:
        answer = getattr(s3, xform_name(operation))(**args)
        list(answer.get("Payload", []))  # a stream may end with an error
    except ClientError as error:
        results[operation] = error.response["Error"]["Code"]
        return {}
    right = want(answer)
    if results.get(operation, "yes") == "yes":
        results[operation] = "yes" if right else f"wrong answer: {answer}"
    return answer


def read(key=KEY, **args):
    """Returns the bytes of an object."""
    return s3.get_object(Bucket=BUCKET, Key=key, **args)["Body"].read()


def buckets():
    """Calls the operations of buckets and their settings."""
    call("CreateBucket", ObjectLockEnabledForBucket=True, ObjectOwnership="BucketOwnerPreferred")
    call("HeadBucket")
    call("ListBuckets", lambda a: BUCKET in [b["Name"] for b in a["Buckets"]])
    call("GetBucketLocation", lambda a: "LocationConstraint" in a)
    call("PutBucketVersioning", VersioningConfiguration={"Status": "Enabled"})
    call("GetBucketVersioning", lambda a: a["Status"] == "Enabled")
    tags = [{"Key": "team", "Value": "a b"}]
    call("PutBucketTagging", Tagging={"TagSet": tags})
    call("GetBucketTagging", lambda a: a["TagSet"] == tags)
    call("DeleteBucketTagging")
    rules = [{"AllowedMethods": ["GET"], "AllowedOrigins": ["http://example.com"], "AllowedHeaders": ["*"], "MaxAgeSeconds": 60}]
    call("PutBucketCors", CORSConfiguration={"CORSRules": rules})
    call("GetBucketCors", lambda a: a["CORSRules"] == rules)
    call("DeleteBucketCors")
    rules = [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms"}, "BucketKeyEnabled": True}]
    call("PutBucketEncryption", ServerSideEncryptionConfiguration={"Rules": rules})
    call("GetBucketEncryption", lambda a: a["ServerSideEncryptionConfiguration"]["Rules"] == rules)
    call("DeleteBucketEncryption")
    call("PutBucketAcl", ACL="public-read")
    call("GetBucketAcl", lambda a: len(a["Grants"]) == 2)
    call("PutBucketAcl", ACL="private")
    s3.put_object(Bucket=BUCKET, Key="public/a")
    call("PutObjectAcl", Key="public/a", ACL="public-read")
    call("GetObjectAcl", lambda a: a["Grants"][0]["Grantee"]["URI"].endswith("/AllUsers"), Key="public/a")
    block = {"BlockPublicAcls": True, "IgnorePublicAcls": False, "BlockPublicPolicy": True, "RestrictPublicBuckets": False}
    call("PutPublicAccessBlock", PublicAccessBlockConfiguration=block)
    call("GetPublicAccessBlock", lambda a: a["PublicAccessBlockConfiguration"] == block)
    call("DeletePublicAccessBlock")
    call("GetBucketOwnershipControls", lambda a: a["OwnershipControls"]["Rules"] == [{"ObjectOwnership": "BucketOwnerPreferred"}])
    call("DeleteBucketOwnershipControls")
    call("PutBucketOwnershipControls", OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerEnforced"}]})
    statement = f'{{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::{BUCKET}/public/*"}}'
    call("PutBucketPolicy", Policy=f'{{"Version":"2012-10-17","Statement":[{statement}]}}')
    call("GetBucketPolicy", lambda a: "public/*" in a["Policy"])
    call("GetBucketPolicyStatus", lambda a: a["PolicyStatus"]["IsPublic"])
    s3.put_object(Bucket=BUCKET, Key="public/a", Body=b"for all")
    with urllib.request.urlopen(f"{os.environ['URL']}/{BUCKET}/public/a") as answer:
        assert answer.read() == b"for all"
    call("DeleteBucketPolicy")
    rule = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 7}}
    call("PutBucketLifecycleConfiguration", LifecycleConfiguration={"Rules": [rule]})
    call("GetBucketLifecycleConfiguration", lambda a: a["Rules"][0]["Expiration"] == {"Days": 7})
    call("DeleteBucketLifecycle")
    rule = {"ID": "old", "Status": "Enabled", "Prefix": "tmp/", "Expiration": {"Days": 7}}
    call("PutBucketLifecycle", LifecycleConfiguration={"Rules": [rule]})
    call("GetBucketLifecycle", lambda a: a["Rules"][0]["Expiration"] == {"Days": 7})
    call("DeleteBucketLifecycle")
    call("PutBucketWebsite", WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
    for operation, code in (("GetBucketWebsite", "NoSuchWebsiteConfiguration"),
                            ("GetBucketReplication", "ReplicationConfigurationNotFoundError")):
        call(operation, lambda a: False)
        if results[operation] == code:
            results[operation] = "yes"
    call("DeleteBucketWebsite")


def objects():
    """Calls the operations of objects."""
    first = call("PutObject", Key=KEY, Body=b"hello", ContentType="text/plain", Metadata={"year": "2026"})
    call("HeadObject", lambda a: (a["ContentLength"], a["ContentType"], a["Metadata"]) == (5, "text/plain", {"year": "2026"}), Key=KEY)
    call("GetObject", lambda a: a["Body"].read() == b"ell", Key=KEY, Range="bytes=1-3")
    call("GetObjectAttributes", lambda a: a["ObjectSize"] == 5, Key=KEY, ObjectAttributes=["ObjectSize", "ETag"])
    tags = [{"Key": "a", "Value": "b+c d"}]
    call("PutObjectTagging", Key=KEY, Tagging={"TagSet": tags})
    call("GetObjectTagging", lambda a: a["TagSet"] == tags, Key=KEY)
    call("DeleteObjectTagging", Key=KEY)
    call("CopyObject", Key="copy", CopySource={"Bucket": BUCKET, "Key": KEY})
    assert read("copy") == b"hello"
    call("ListObjects", lambda a: [o["Key"] for o in a["Contents"]] == ["copy"] and len(a["CommonPrefixes"]) == 2, Delimiter="/")
    call("ListObjectsV2", lambda a: [o["Key"] for o in a["Contents"]] == ["copy", KEY], MaxKeys=2)
    s3.put_object(Bucket=BUCKET, Key=KEY, Body=b"second")
    assert (read(), read(VersionId=first["VersionId"])) == (b"second", b"hello")
    call("DeleteObject", lambda a: a["DeleteMarker"], Key=KEY)
    call("ListObjectVersions", lambda a: (len(a["Versions"]), len(a["DeleteMarkers"])) == (2, 1), Prefix=KEY)


def locks():
    """Calls the operations that keep objects from being removed."""
    rule = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}
    call("PutObjectLockConfiguration", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": rule})
    call("GetObjectLockConfiguration", lambda a: a["ObjectLockConfiguration"]["Rule"] == rule)
    call("PutObjectLockConfiguration", ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
    until = datetime.datetime.now(datetime.timezone.utc).replace(microsecond=0) + datetime.timedelta(days=1)
    version = s3.put_object(Bucket=BUCKET, Key="locked", Body=b"")["VersionId"]
    call("PutObjectRetention", Key="locked", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": until})
    call("GetObjectRetention", lambda a: a["Retention"]["RetainUntilDate"] == until, Key="locked")
    call("PutObjectLegalHold", Key="locked", LegalHold={"Status": "ON"})
    call("GetObjectLegalHold", lambda a: a["LegalHold"]["Status"] == "ON", Key="locked")
    try:
        s3.delete_object(Bucket=BUCKET, Key="locked", VersionId=version)
        results["PutObjectLegalHold"] = "a locked version was removed"
    except ClientError:
        pass
    s3.put_object_legal_hold(Bucket=BUCKET, Key="locked", LegalHold={"Status": "OFF"})


def uploads():
    """Calls the operations of multipart uploads."""
    key = "large"
    upload = call("CreateMultipartUpload", Key=key)["UploadId"]
    call("ListMultipartUploads", lambda a: [u["UploadId"] for u in a["Uploads"]] == [upload])
    parts = [call("UploadPart", Key=key, UploadId=upload, PartNumber=1, Body=PART)["ETag"]]
    s3.put_object(Bucket=BUCKET, Key="source", Body=b"source")
    source = {"Bucket": BUCKET, "Key": "source"}
    parts += [call("UploadPartCopy", Key=key, UploadId=upload, PartNumber=2, CopySource=source)["CopyPartResult"]["ETag"]]
    call("ListParts", lambda a: [p["ETag"] for p in a["Parts"]] == parts, Key=key, UploadId=upload)
    listed = [{"PartNumber": i, "ETag": etag} for i, etag in enumerate(parts, 1)]
    call("CompleteMultipartUpload", lambda a: a["ETag"].endswith('-2"'), Key=key, UploadId=upload, MultipartUpload={"Parts": listed})
    assert read(key) == PART + b"source"
    upload = s3.create_multipart_upload(Bucket=BUCKET, Key=key)["UploadId"]
    call("AbortMultipartUpload", Key=key, UploadId=upload)


def removal():
    """Removes everything, with the operations for that."""
    found = s3.list_object_versions(Bucket=BUCKET)
    versions = [{"Key": v["Key"], "VersionId": v["VersionId"]} for v in found["Versions"] + found["DeleteMarkers"]]
    call("DeleteObjects", lambda a: len(a["Deleted"]) == len(versions), Delete={"Objects": versions}, BypassGovernanceRetention=True)


def smallest(shape, name=""):
    """Returns the smallest valid value of a shape."""
    if name in ("Bucket", "Key"):
        return {"Bucket": BUCKET, "Key": "copy"}[name]
    if shape.type_name == "structure":
        return {member: smallest(shape.members[member], member) for member in shape.required_members}
    if shape.type_name == "list":
        return [smallest(shape.member)]
    if shape.type_name == "timestamp":
        return datetime.datetime.now(datetime.timezone.utc)
    if shape.type_name == "string":
        return (shape.enum or ["x"])[0]
    return {"integer": 1, "long": 1, "boolean": False, "blob": b"x", "map": {}}[shape.type_name]


# The first has a server of its own, and the second does not exist any more.
NOT_HERE = ["WriteGetObjectResponse", "GetObjectTorrent"]


def others():
    """Calls the operations that were not called."""
    call("RestoreObject", Key="copy", RestoreRequest={"Days": 1})
    for operation in s3.meta.service_model.operation_names:
        if operation not in [*results, *NOT_HERE, "DeleteBucket"]:
            call(operation, **smallest(s3.meta.service_model.operation_model(operation).input_shape))


def main():
    """Calls all operations."""
    buckets()
    objects()
    locks()
    uploads()
    others()
    removal()
    call("DeleteBucket")
    for operation, result in sorted(results.items()):
        print(operation, result)


if __name__ == "__main__":
    sys.exit(main())
