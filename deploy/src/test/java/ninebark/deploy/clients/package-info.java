/** Tests with the S3 clients and libraries of other projects. */
package ninebark.deploy.clients;
