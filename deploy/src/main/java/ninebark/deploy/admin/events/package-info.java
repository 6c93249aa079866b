/**
 * The command {@code ninebark bucket events}, with which an operator declares and tests the
 * destinations of notifications, sees how far each is behind, and replays events. {@link
 * EventsCommand} sends these requests to {@link EventEndpoints}. The delivery itself is in {@code
 * gateway.events}.
 */
package ninebark.deploy.admin.events;
