// Tries the options of MinIO's library for JavaScript. MinioLibrariesIT describes the arguments and the output.
const { Readable } = require('node:stream');
const { Client, CopyDestinationOptions, CopySourceOptions, S3Error } = require('minio');

const [endpoint, accessKey, secretKey, streamedBytes, compared, withMultipart] = process.argv.slice(2);
const { hostname, port, protocol } = new URL(endpoint);
const Bucket = 'minio-js';
const partSize = 5 << 20;
const client = new Client({ endPoint: hostname, port: +port, useSSL: protocol === 'https:', accessKey, secretKey, partSize });
const content = (length) => Buffer.alloc(length, '0123456');
const [small, large] = [content(1000), content(partSize + 1)];

const SSE = 'x-amz-server-side-encryption';
const UPLOADS = {
  'no option': {},
  metadata: { team: 'red', 'Content-Type': 'text/plain', 'Cache-Control': 'no-cache' },
  'ACL and class': { 'x-amz-acl': 'public-read', 'x-amz-storage-class': 'REDUCED_REDUNDANCY' },
  'SSE-S3': { [SSE]: 'AES256' },
  'SSE-KMS': { [SSE]: 'aws:kms', [`${SSE}-aws-kms-key-id`]: 'named-key', [`${SSE}-context`]: btoa('{"team":"red"}') },
  'if absent': { 'If-None-Match': '*' },
  'leading slash': {},
};
const COPIES = {
  'no option': {},
  'metadata and tags': { UserMetadata: { team: 'red' }, MetadataDirective: 'REPLACE', UserTags: { team: 'red' } },
  retention: { Mode: 'GOVERNANCE', RetainUntilDate: '2101-01-01T00:00:00Z' },
  'legal hold': { LegalHold: 'on' },
  'SSE-KMS': { Headers: UPLOADS['SSE-KMS'] }, // The library refuses every value of its option Encryption.
};

async function report(option, body, write, key, expected) {
  let facts;
  let step = '';
  try {
    await write();
    step = ' in reading';
    const response = await client.getObject(Bucket, key);
    const headers = Object.entries(response.headers).map((pair) => pair.join(': '));
    const isIntact = Buffer.concat(await response.toArray()).equals(expected);
    facts = isIntact ? ['works', ...headers.filter((fact) => fact.match(compared))] : ['wrong content'];
  } catch (refused) {
    if (!(refused instanceof S3Error)) throw refused;
    facts = [`error ${refused.code}${step}`];
  }
  console.log([option, body, ...facts].join('\t'));
}

async function main() {
  await client.makeBucket(Bucket, 'us-east-1', { ObjectLocking: true });
  const bodies = { empty: content(0), small, multipart: large, streamed: content(+streamedBytes) };
  for (const [option, headers] of Object.entries(UPLOADS)) {
    for (const [body, data] of Object.entries(bodies)) {
      if (body === 'multipart' && !option.match(withMultipart)) continue;
      const key = `${option === 'leading slash' ? '/' : ''}${option}/${body}`;
      const length = body === 'streamed' ? undefined : data.length;
      await report(`put ${option}`, body, () => client.putObject(Bucket, key, Readable.from([data]), length, headers), key, data);
    }
  }
  const source = (body) => new CopySourceOptions({ Bucket, Object: `no option/${body}` });
  for (const [option, chosen] of Object.entries(COPIES)) {
    const target = (body) => new CopyDestinationOptions({ Bucket, Object: `copy/${option}/${body}`, ...chosen });
    await report(`copy ${option}`, 'small', () => client.copyObject(source('small'), target('small')), target('small').Object, small);
    const compose = () => client.composeObject(target('multipart'), [source('multipart'), source('small')]);
    await report(`copy ${option}`, 'multipart', compose, target('multipart').Object, Buffer.concat([large, small]));
  }
}

main();
