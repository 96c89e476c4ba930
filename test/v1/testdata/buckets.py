"""Uses a gateway through boto3.

    buckets.py ENDPOINT ACCESS-KEY SECRET-KEY STEP...

fill stores every kind of thing that a bucket can hold, dump prints all of it, and resume continues to use it.
"""
from __future__ import annotations

import datetime
import hashlib
import random
import sys
from typing import Any

import boto3
import botocore.config
import botocore.exceptions

PLAIN, LOCKED, COPIES = "app-plain", "app-locked", "app-copies"
# The smallest part that S3 permits. It repeats, so that recordings compress, but its period is a prime, so that a
# misplaced block shows.
PART = (random.Random(1).randbytes(4099) * 1280)[:5 << 20]
FUTURE = datetime.datetime(2200, 1, 1, tzinfo=datetime.timezone.utc)


def start_upload(s3: Any, key: str) -> None:
    upload = s3.create_multipart_upload(Bucket=PLAIN, Key=key)["UploadId"]
    s3.upload_part(Bucket=PLAIN, Key=key, UploadId=upload, PartNumber=1, Body=PART)


def finish_upload(s3: Any) -> None:
    [upload] = s3.list_multipart_uploads(Bucket=PLAIN)["Uploads"]
    which = {"Bucket": PLAIN, "Key": upload["Key"], "UploadId": upload["UploadId"]}
    s3.upload_part(**which, PartNumber=2, Body=b"end")
    parts = [{"PartNumber": p["PartNumber"], "ETag": p["ETag"]} for p in s3.list_parts(**which)["Parts"]]
    s3.complete_multipart_upload(**which, MultipartUpload={"Parts": parts})
    assert s3.get_object(Bucket=PLAIN, Key=upload["Key"])["Body"].read() == PART + b"end"


def fill(s3: Any) -> None:
    s3.create_bucket(Bucket=PLAIN)
    s3.put_object(Bucket=PLAIN, Key="empty", Body=b"")
    s3.put_object(Bucket=PLAIN, Key="dir/naïve name", Body=b"text", ContentType="text/plain", CacheControl="no-cache",
                  Metadata={"color": "red"}, Tagging="a=1&b=2", ChecksumAlgorithm="SHA256")
    start_upload(s3, "finished")
    finish_upload(s3)
    start_upload(s3, "unfinished")
    s3.put_bucket_tagging(Bucket=PLAIN, Tagging={"TagSet": [{"Key": "team", "Value": "storage"}]})
    s3.put_bucket_cors(Bucket=PLAIN, CORSConfiguration={"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]})
    s3.put_bucket_lifecycle_configuration(Bucket=PLAIN, LifecycleConfiguration={
        "Rules": [{"ID": "tmp", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 30}}]})
    s3.put_bucket_policy(Bucket=PLAIN, Policy='{"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", '
                         f'"Action": "s3:PutObject", "Resource": "arn:aws:s3:::{PLAIN}/denied/*"}}]}}')

    s3.create_bucket(Bucket=LOCKED, ObjectLockEnabledForBucket=True)
    s3.put_object(Bucket=LOCKED, Key="held", Body=b"held", ObjectLockLegalHoldStatus="ON")
    s3.put_object(Bucket=LOCKED, Key="retained", Body=b"retained", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=FUTURE)
    for body in b"first", b"second":
        s3.put_object(Bucket=LOCKED, Key="deleted", Body=body)
    s3.delete_object(Bucket=LOCKED, Key="deleted")


def show(name: str, reply: dict[str, Any]) -> None:
    """Prints a line for each field. 0.2 rounded LastModified up, so that is left out."""
    for key, value in sorted(reply.items()):
        if key == "Body":
            value = hashlib.sha256(value.read()).hexdigest()
        if key == "TagSet":  # gateways list tags in random order
            value = sorted(value, key=lambda tag: tag["Key"])
        if key == "Grants":  # 0.2 sent no display names for grantees and owners
            value = [(grant["Grantee"]["ID"], grant["Grantee"]["Type"], grant["Permission"]) for grant in value]
        if key == "Owner":
            value = value["ID"]
        if key == "ObjectLockConfiguration" and value.get("Rule") == {}:  # 0.2 sent an empty rule; AWS sends none
            del value["Rule"]
        if key not in ("ResponseMetadata", "LastModified"):
            print(name, key, ascii(value))


def dump(s3: Any) -> None:
    for setting in "tagging", "cors", "lifecycle_configuration", "policy", "acl":
        show(setting, getattr(s3, "get_bucket_" + setting)(Bucket=PLAIN))
    show("versioning", s3.get_bucket_versioning(Bucket=LOCKED))
    show("lock", s3.get_object_lock_configuration(Bucket=LOCKED))
    for upload in s3.list_multipart_uploads(Bucket=PLAIN)["Uploads"]:
        print("upload", upload["Key"], upload["UploadId"])
    for bucket in [b["Name"] for b in s3.list_buckets()["Buckets"]]:
        listing = s3.list_object_versions(Bucket=bucket)
        for marker in listing.get("DeleteMarkers", []):
            show(f"{bucket} marker", marker)
        for version in listing["Versions"]:
            name = ascii(f"{bucket}/{version['Key']}@{version['VersionId']}")
            which = {"Bucket": bucket, "Key": version["Key"], "VersionId": version["VersionId"]}
            show(name, version)
            show(name, s3.get_object(**which, ChecksumMode="ENABLED"))
            show(name, s3.get_object_tagging(**which))


def forbidden(call: Any, **args: Any) -> None:
    try:
        call(**args)
    except botocore.exceptions.ClientError as error:
        assert error.response["ResponseMetadata"]["HTTPStatusCode"] in (400, 403), error
    else:
        raise AssertionError(f"permitted: {args}")


def resume(s3: Any) -> None:
    finish_upload(s3)
    forbidden(s3.put_object, Bucket=PLAIN, Key="denied/x", Body=b"")
    forbidden(s3.create_bucket, Bucket="not-permitted-by-caps")
    for key in "held", "retained":
        forbidden(s3.delete_object, Bucket=LOCKED, Key=key, VersionId=s3.head_object(Bucket=LOCKED, Key=key)["VersionId"])
    [marker] = s3.list_object_versions(Bucket=LOCKED)["DeleteMarkers"]
    s3.delete_object(Bucket=LOCKED, Key="deleted", VersionId=marker["VersionId"])
    assert s3.get_object(Bucket=LOCKED, Key="deleted")["Body"].read() == b"second"


def encrypt(s3: Any) -> None:
    """Stores an encrypted object. It is small, because recordings cannot compress it."""
    s3.put_object(Bucket=PLAIN, Key="encrypted", Body=PART[:70_000], ServerSideEncryption="AES256")


def start_copies(s3: Any) -> None:
    """Starts two uploads, each with a part that is copied from the object that the upload will replace."""
    s3.create_bucket(Bucket=COPIES)
    for key in "kept", "overwritten":
        s3.put_object(Bucket=COPIES, Key=key, Body=b"old")
        upload = s3.create_multipart_upload(Bucket=COPIES, Key=key)["UploadId"]
        s3.upload_part_copy(Bucket=COPIES, Key=key, UploadId=upload, PartNumber=1, CopySource={"Bucket": COPIES, "Key": key})


def finish_copies(s3: Any) -> None:
    """Completes those uploads. A part remembers its source, so it cannot undo a write that came after the copy."""
    s3.put_object(Bucket=COPIES, Key="overwritten", Body=b"new")
    outcomes = {}
    for upload in s3.list_multipart_uploads(Bucket=COPIES)["Uploads"]:
        which = {"Bucket": COPIES, "Key": upload["Key"], "UploadId": upload["UploadId"]}
        parts = [{"PartNumber": p["PartNumber"], "ETag": p["ETag"]} for p in s3.list_parts(**which)["Parts"]]
        try:
            reply = s3.complete_multipart_upload(**which, MultipartUpload={"Parts": parts})
        except botocore.exceptions.ClientError as error:
            reply = error.response
        body = s3.get_object(Bucket=COPIES, Key=upload["Key"])["Body"].read()
        outcomes[upload["Key"]] = reply["ResponseMetadata"]["HTTPStatusCode"], body
    assert outcomes == {"kept": (200, b"old"), "overwritten": (409, b"new")}, outcomes


def wipe(s3: Any) -> None:
    """Removes a bucket with its objects and uploads."""
    for version in s3.list_object_versions(Bucket=PLAIN)["Versions"]:
        s3.delete_object(Bucket=PLAIN, Key=version["Key"], VersionId=version["VersionId"])
    s3.delete_bucket(Bucket=PLAIN)


def main(endpoint: str, access_key: str, secret_key: str, *steps: str) -> None:
    config = botocore.config.Config(retries={"total_max_attempts": 1}, proxies={})  # a retry would hide a failed request
    s3 = boto3.client("s3", endpoint_url=endpoint, aws_access_key_id=access_key, aws_secret_access_key=secret_key,
                      region_name="us-east-1", config=config)
    for step in steps:
        {f.__name__: f for f in (fill, dump, resume, encrypt, start_copies, finish_copies, wipe)}[step](s3)


if __name__ == "__main__":
    main(*sys.argv[1:])
