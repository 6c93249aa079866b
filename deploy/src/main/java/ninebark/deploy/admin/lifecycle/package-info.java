/**
 * Connects lifecycle rules with modules that do not know each other: the gateway parses them, the
 * lifecycle module applies them, and operators inspect them.
 */
package ninebark.deploy.admin.lifecycle;
