/**
 * The command line and environment of MinIO's server, for units, scripts and Compose files that
 * start it. Each part has its effect here or stops the start. Start with {@link
 * ninebark.deploy.setup.minio.MinioVariables} and {@link
 * ninebark.deploy.setup.minio.DriveArguments}.
 */
package ninebark.deploy.setup.minio;
