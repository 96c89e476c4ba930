// Uses the AWS SDK for JavaScript with its default settings, as an application would. The environment names the server.
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { Readable } from "node:stream";
import { PutObjectCommand, S3 } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { createPresignedPost } from "@aws-sdk/s3-presigned-post";
import { getSignedUrl } from "@aws-sdk/s3-request-presigner";

const Bucket = "js-uploads";
const s3 = new S3({ forcePathStyle: true });
const read = async (Key) => Buffer.from(await (await s3.getObject({ Bucket, Key })).Body.transformToByteArray());
await s3.createBucket({ Bucket });

// The SDK sends a stream in chunks, followed by its checksum.
const data = randomBytes(6 << 20);
await s3.putObject({ Bucket, Key: "stream", Body: Readable.from([data]), ContentLength: data.length });
assert.ok(data.equals(await read("stream")));

await new Upload({ client: s3, params: { Bucket, Key: "parts", Body: Readable.from([data]), ServerSideEncryption: "AES256" } }).done();
assert.ok(data.equals(await read("parts")));

// The presigner moves metadata, tags and the storage class into the query.
const put = new PutObjectCommand({ Bucket, Key: "signed", Metadata: { owner: "ann" }, Tagging: "kind=photo", StorageClass: "STANDARD_IA" });
let reply = await fetch(await getSignedUrl(s3, put), { method: "PUT", body: "photo" });
assert.equal(reply.status, 200, await reply.text());
const head = await s3.headObject({ Bucket, Key: "signed" });
assert.deepEqual([head.Metadata, head.StorageClass], [{ owner: "ann" }, "STANDARD_IA"]);
assert.deepEqual((await s3.getObjectTagging({ Bucket, Key: "signed" })).TagSet, [{ Key: "kind", Value: "photo" }]);

const { url, fields } = await createPresignedPost(s3, { Bucket, Key: "forms/${filename}" });
const form = new FormData();
for (const [name, value] of Object.entries(fields)) form.append(name, value);
form.append("file", new Blob(["text"]), "cv.txt");
reply = await fetch(url, { method: "POST", body: form });
assert.equal(reply.status, 204, await reply.text());
assert.equal(String(await read("forms/cv.txt")), "text");

const { Contents } = await s3.listObjectsV2({ Bucket });
await s3.deleteObjects({ Bucket, Delete: { Objects: Contents.map(({ Key }) => ({ Key })) } });
await s3.deleteBucket({ Bucket });
