/**
 * Connects lifecycle rules with modules that do not know each other: the gateway parses them, the
 * lifecycle module applies them, and operators inspect them.
 *
 * <p>The commands about storage classes and their costs, re-encoding and abandoned uploads are here
 * too. {@code ClassUsage} decides when totals are used instead of reading the versions.
 */
package ninebark.deploy.admin.lifecycle;
