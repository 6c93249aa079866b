/** Checks of the project's own sources, documents and test runner. */
package ninebark.deploy.project;
