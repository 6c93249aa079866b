/**
 * Accepts the command line and the environment of MinIO's server, so that the units, scripts and
 * Compose files which start MinIO can start this store.
 *
 * <p>{@link MinioVariables}, {@link DriveArguments} and {@link MinioCertificates} translate them
 * into the ordinary configuration at each start. A harmless setting that has no effect here gets a
 * warning, but one that asks for a missing protection stops the start. The other classes serve
 * habits of MinIO's containers: {@link BucketFolders} creates a bucket for each folder of a volume,
 * and {@link McDocuments} helps the image's script {@code mc}.
 *
 * <p>Start at {@link MinioVariables}.
 */
package ninebark.deploy.setup.minio;
