/** Tests in which the index is lost or reverted. */
package ninebark.deploy.recovery;
