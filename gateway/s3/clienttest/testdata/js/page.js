// Runs in a browser, which hides the response headers that CORS does not expose. The walk s3-browser loads it.
import { GetObjectCommand, S3Client } from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { createPresignedPost } from "@aws-sdk/s3-presigned-post";

function expect(got, want) {
  if (got !== want) throw new Error(`got ${got}, want ${want}`);
}

const endpoint = "http://127.0.0.1:9000";
const credentials = { accessKeyId: "root", secretAccessKey: "secret-of-root" };
const client = new S3Client({ endpoint, credentials, region: "us-east-1", forcePathStyle: true });
const where = { Bucket: "demo", Key: "large" };
const size = 6 << 20;

await new Upload({ client, params: { ...where, Body: new Blob([new Uint8Array(size)]) } }).done();
const part = await client.send(new GetObjectCommand({ ...where, Range: "bytes=0-3" }));
expect(part.ContentRange, `bytes 0-3/${size}`);

const form = await createPresignedPost(client, { Bucket: "demo", Key: "form" });
const body = new FormData();
for (const [name, value] of Object.entries(form.fields)) body.append(name, value);
body.append("file", new Blob(["hello"]));
const reply = await fetch(form.url, { method: "POST", body });
expect(reply.headers.get("Location"), `${endpoint}/demo/form`);

expect(await fetch(`${endpoint}/demo/form`, { credentials: "include" }).catch(() => "blocked"), "blocked");
console.log("all done");
