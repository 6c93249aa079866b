# An administrator has added the target of the bucket "replicated" before.
resource "aws_s3_bucket_replication_configuration" "r" {
  bucket = "replicated"
  role   = "arn:aws:iam::123456789012:role/replication"
  rule {
    id     = "reports"
    status = "Enabled"
    filter { prefix = "reports/" }
    delete_marker_replication { status = "Enabled" }
    destination { bucket = "arn:aws:s3:::replicated" }
  }
}
