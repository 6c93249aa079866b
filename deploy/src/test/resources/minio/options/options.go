// Tries the options of MinIO's library for Go. MinioLibrariesIT describes the arguments and the output.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
)

type (
	put = minio.PutObjectOptions
	get = minio.GetObjectOptions
)

const bucket, partBytes = "minio-go", 5 << 20

var (
	ctx      = context.Background()
	client   *minio.Client
	compared = regexp.MustCompile(os.Args[5])
	small    = content(1000)
	past     = time.Date(2001, 1, 1, 0, 0, 0, 0, time.UTC)
	future   = time.Date(2101, 1, 1, 0, 0, 0, 0, time.UTC)
	pairs    = map[string]string{"team": "red and blue"}
	ownKey   = must(encrypt.NewSSEC(content(32)))
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func content(length int) []byte { return bytes.Repeat([]byte("0123456"), length/7+1)[:length] }

func kms(name string, context any) encrypt.ServerSide { return must(encrypt.NewSSEKMS(name, context)) }

func store(key string) minio.UploadInfo {
	return must(client.PutObject(ctx, bucket, key, bytes.NewReader(small), int64(len(small)), put{}))
}

func failure(err error) string {
	var refused minio.ErrorResponse
	if errors.As(err, &refused) {
		return "error " + refused.Code
	}
	return "error " + err.Error()
}

// Returns the error of a write, or else the facts of its object.
func read(err error, key string, options get, expected []byte) string {
	if err != nil {
		return failure(err)
	}
	body, _, headers, err := minio.Core{Client: client}.GetObject(ctx, bucket, key, options)
	if err != nil {
		return failure(err) + " in reading"
	}
	defer body.Close()
	if !bytes.Equal(must(io.ReadAll(body)), expected) {
		return "wrong content"
	}
	facts := "works"
	for name := range headers {
		if fact := strings.ToLower(name) + ": " + headers.Get(name); compared.MatchString(fact) {
			facts += "\t" + fact
		}
	}
	return facts
}

func report(option, body, facts string) { fmt.Printf("%s\t%s\t%s\n", option, body, facts) }

func upload(option, prefix string, choose func(key string, options *put)) {
	for body, length := range map[string]int{"empty": 0, "small": len(small), "multipart": partBytes + 1, "streamed": must(strconv.Atoi(os.Args[4]))} {
		if body == "multipart" && !regexp.MustCompile(os.Args[6]).MatchString(option) {
			continue
		}
		key, data := prefix+option+"/"+body, content(length)
		var options put
		choose(key, &options)
		options.PartSize = partBytes
		var source io.Reader = bytes.NewReader(data)
		if body == "streamed" {
			source, length = io.MultiReader(source), -1
		}
		_, err := client.PutObject(ctx, bucket, key, source, int64(length), options)
		report("put "+option, body, read(err, key, get{ServerSideEncryption: options.ServerSideEncryption, Checksum: true}, data))
	}
}

func uploads() {
	all := map[string]put{
		"no option":               {},
		"metadata and tags":       {UserMetadata: pairs, UserTags: pairs, ContentType: "text/plain", ContentEncoding: "br", ContentDisposition: "inline", ContentLanguage: "de", CacheControl: "no-cache", Expires: future},
		"ACL":                     {UserMetadata: map[string]string{"x-amz-acl": "public-read"}},
		"metadata in UTF-8":       {UserMetadata: map[string]string{"name": "Müller"}},
		"grant":                   {UserMetadata: map[string]string{"x-amz-grant-read": `uri="http://acs.amazonaws.com/groups/global/AllUsers"`}},
		"retention":               {Mode: minio.Governance, RetainUntilDate: future},
		"legal hold":              {LegalHold: minio.LegalHoldEnabled},
		"no legal hold":           {LegalHold: minio.LegalHoldDisabled},
		"SSE-S3":                  {ServerSideEncryption: encrypt.NewSSE()},
		"SSE-KMS":                 {ServerSideEncryption: kms("", nil)},
		"SSE-KMS, empty context":  {ServerSideEncryption: kms("named-key", map[string]string{})},
		"SSE-KMS, context":        {ServerSideEncryption: kms("arn:aws:kms:named-key", pairs)},
		"SSE-C":                   {ServerSideEncryption: ownKey},
		"StorageClass":            {StorageClass: "REDUCED_REDUNDANCY"},
		"WebsiteRedirectLocation": {WebsiteRedirectLocation: "/other"},
		"SendContentMd5":          {SendContentMd5: true},
		"DisableContentSha256":    {DisableContentSha256: true},
		"DisableMultipart":        {DisableMultipart: true},
		"ConcurrentStreamParts":   {ConcurrentStreamParts: true, NumThreads: 2},
		"AutoChecksum":            {AutoChecksum: minio.ChecksumCRC32},
	}
	for option, chosen := range all {
		upload(option, "", func(_ string, options *put) { *options = chosen })
	}
	upload("leading slash", "/", func(string, *put) {})
	upload("if absent", "", func(_ string, o *put) { o.SetMatchETagExcept("*") })
	upload("if absent, but present", "", func(key string, o *put) { store(key); o.SetMatchETagExcept("*") })
	upload("if unchanged", "", func(key string, o *put) { o.SetMatchETag(store(key).ETag) })
	upload("if unchanged, but changed", "", func(key string, o *put) { store(key); o.SetMatchETag("0") })
	upload("if unchanged, but absent", "", func(_ string, o *put) { o.SetMatchETag("0") })
	upload("if changed", "", func(key string, o *put) { store(key); o.SetMatchETagExcept("0") })
}

func uploadsWithTrailers() {
	for name, checksum := range map[string]minio.ChecksumType{
		"default": minio.ChecksumNone, "CRC32": minio.ChecksumCRC32, "CRC32C": minio.ChecksumCRC32C, "CRC64NVME": minio.ChecksumCRC64NVME,
		"full CRC32": minio.ChecksumFullObjectCRC32, "full CRC32C": minio.ChecksumFullObjectCRC32C, "MD5": minio.ChecksumMD5,
		"SHA1": minio.ChecksumSHA1, "SHA256": minio.ChecksumSHA256, "SHA512": minio.ChecksumSHA512,
		"XXHash64": minio.ChecksumXXHash64, "XXHash3": minio.ChecksumXXHash3, "XXHash128": minio.ChecksumXXHash128,
	} {
		upload("checksum "+name, "", func(_ string, o *put) { o.Checksum = checksum })
	}
}

func copies() {
	source, large := store("source"), content(partBytes)
	must(client.PutObject(ctx, bucket, "large", bytes.NewReader(large), partBytes, put{}))
	try := func(option string, to minio.CopyDestOptions, from minio.CopySrcOptions, expected []byte) {
		to.Bucket, to.Object, from.Bucket, from.Object = bucket, "copy/"+option, bucket, from.Object+"source"
		_, err := client.CopyObject(ctx, to, from)
		report("copy "+option, "small", read(err, to.Object, get{ServerSideEncryption: to.Encryption}, small))
		_, err = client.ComposeObject(ctx, to, minio.CopySrcOptions{Bucket: bucket, Object: "large"}, from)
		report("copy "+option, "multipart", read(err, to.Object, get{ServerSideEncryption: to.Encryption}, append(large, expected...)))
	}
	for option, to := range map[string]minio.CopyDestOptions{
		"metadata and tags": {UserMetadata: pairs, ReplaceMetadata: true, UserTags: pairs, ReplaceTags: true, ContentType: "text/plain", CacheControl: "no-cache"},
		"lock":              {Mode: minio.Governance, RetainUntilDate: future, LegalHold: minio.LegalHoldEnabled},
		"SSE-S3":            {Encryption: encrypt.NewSSE()},
		"SSE-KMS":           {Encryption: kms("named-key", pairs)},
		"SSE-C":             {Encryption: ownKey},
		"ChecksumType":      {ChecksumType: minio.ChecksumCRC32C},
		"annotations":       {AnnotationDirective: "COPY"},
	} {
		try(option, to, minio.CopySrcOptions{}, small)
	}
	for option, from := range map[string]minio.CopySrcOptions{
		"version":         {VersionID: source.VersionID},
		"true conditions": {MatchETag: source.ETag, NoMatchETag: "0", MatchModifiedSince: past, MatchUnmodifiedSince: future},
		"false condition": {MatchETag: "0"},
		"leading slash":   {Object: "/"},
		"source SSE-S3":   {Encryption: encrypt.NewSSE()},
	} {
		try(option, minio.CopyDestOptions{}, from, small)
	}
	try("range", minio.CopyDestOptions{}, minio.CopySrcOptions{MatchRange: true, Start: 1, End: 9}, small[1:10])
}

func reads() {
	source := store("read")
	for option, choose := range map[string]func(*get){
		"version":         func(o *get) { o.VersionID = source.VersionID },
		"part":            func(o *get) { o.PartNumber = 1 },
		"range":           func(o *get) { o.SetRange(0, 5000) },
		"range after end": func(o *get) { o.SetRange(5000, 0) },
		"true conditions": func(o *get) { o.SetMatchETag(source.ETag); o.SetModified(past); o.SetUnmodified(future) },
		"false condition": func(o *get) { o.SetMatchETagExcept(source.ETag) },
		"response header": func(o *get) { o.SetReqParam("response-content-type", "text/html") },
	} {
		var options get
		choose(&options)
		report("get "+option, "small", read(nil, "read", options, small))
	}
}

func listsAndRemovals() {
	for _, key := range []string{"list/a b+c", "list/d/e", "list/f", "list/f"} {
		store(key)
	}
	for option, options := range map[string]minio.ListObjectsOptions{
		"no option": {}, "Recursive": {Recursive: true}, "UseV1": {UseV1: true, MaxKeys: 1}, "MaxKeys": {MaxKeys: 1},
		"StartAfter": {StartAfter: "list/b"}, "WithMetadata": {WithMetadata: true}, "WithVersions": {WithVersions: true},
		"WithRestoreStatus": {WithRestoreStatus: true}, "Unsorted": {Unsorted: true, Recursive: true},
	} {
		options.Prefix = "list/"
		facts := "works\tkeys:"
		for entry := range client.ListObjects(ctx, bucket, options) {
			if facts += " " + entry.Key; entry.Err != nil {
				facts = failure(entry.Err)
			}
		}
		report("list "+option, "small", facts)
	}
	for option, options := range map[string]minio.RemoveObjectOptions{
		"no option": {}, "GovernanceBypass": {GovernanceBypass: true}, "ForceDelete with Object Lock": {ForceDelete: true},
	} {
		store("removed")
		report("remove "+option, "small", read(client.RemoveObject(ctx, bucket, "/removed", options), "removed", get{}, small))
	}
}

func connect(hasTrailers bool) {
	endpoint := must(url.Parse(os.Args[1]))
	client = must(minio.New(endpoint.Host, &minio.Options{
		Creds: credentials.NewStaticV4(os.Args[2], os.Args[3], ""), Secure: endpoint.Scheme == "https", TrailingHeaders: hasTrailers, MaxRetries: 3}))
}

func main() {
	connect(false)
	must(0, client.MakeBucket(ctx, bucket, minio.MakeBucketOptions{ObjectLocking: true}))
	uploads()
	copies()
	reads()
	listsAndRemovals()
	connect(true)
	uploadsWithTrailers()
}
