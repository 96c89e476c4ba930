"""Uses boto3 with its default settings, as an application would. The environment names the server."""
import base64
import io
import os
import urllib.request

import boto3

BUCKET = "boto-uploads"
s3 = boto3.client("s3")


def send(method: str, url: str, body: bytes, content_type: str) -> int:
    """Sends a request without credentials, as a browser does, and returns its status."""
    with urllib.request.urlopen(urllib.request.Request(url, body, {"Content-Type": content_type}, method=method)) as reply:
        return int(reply.status)


def checksums() -> None:
    s3.put_object(Bucket=BUCKET, Key="small", Body=b"hello")
    reply = s3.get_object(Bucket=BUCKET, Key="small", ChecksumMode="ENABLED")
    assert reply["Body"].read() == b"hello"
    assert reply["ChecksumCRC32"] == "NhCmhg==" and "ContentEncoding" not in reply, reply


def encrypted_transfers() -> None:
    """Uploads in parts and downloads in ranges. A customer's key needs HTTPS."""
    data, key = os.urandom(9 << 20), {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": os.urandom(32)}
    modes = [({"ServerSideEncryption": "AES256"}, {}), ({"ServerSideEncryption": "aws:kms"}, {})]
    for put, get in modes + [(key, key)] * s3.meta.endpoint_url.startswith("https"):
        s3.upload_fileobj(io.BytesIO(data), BUCKET, "large", ExtraArgs=put)
        copy = io.BytesIO()
        s3.download_fileobj(BUCKET, "large", copy, ExtraArgs=get)
        assert copy.getvalue() == data
        head = s3.head_object(Bucket=BUCKET, Key="large", **get)
        assert head.get("ServerSideEncryption") == put.get("ServerSideEncryption"), head


def browser_uploads() -> None:
    params = {"Bucket": BUCKET, "Key": "a b+ü.png", "ContentType": "image/png"}
    assert send("PUT", s3.generate_presigned_url("put_object", params, ExpiresIn=30 * 86400), b"png", "image/png") == 200
    assert s3.head_object(Bucket=BUCKET, Key=params["Key"])["ContentType"] == "image/png"

    post, cut = s3.generate_presigned_post(BUCKET, "forms/${filename}"), base64.b32encode(os.urandom(10)).decode()
    parts = [(f'name="{name}"', value) for name, value in post["fields"].items()] + [('name="file"; filename="cv.txt"', "text")]
    form = "".join(f"--{cut}\r\nContent-Disposition: form-data; {name}\r\n\r\n{value}\r\n" for name, value in parts) + f"--{cut}--\r\n"
    assert send("POST", post["url"], form.encode(), f"multipart/form-data; boundary={cut}") == 204
    assert s3.get_object(Bucket=BUCKET, Key="forms/cv.txt")["Body"].read() == b"text"


s3.create_bucket(Bucket=BUCKET)
checksums()
encrypted_transfers()
browser_uploads()
boto3.resource("s3").Bucket(BUCKET).objects.all().delete()
s3.delete_bucket(Bucket=BUCKET)
