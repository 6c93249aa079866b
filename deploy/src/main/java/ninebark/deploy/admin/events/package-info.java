/** Notifications as the operator sees them: destinations, delays, tests and replays. */
package ninebark.deploy.admin.events;
