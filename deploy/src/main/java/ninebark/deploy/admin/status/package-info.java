/**
 * The state of the store: collected from all its parts, evaluated by pure functions, and served to
 * people, scripts and metrics. Changes nothing. Start with {@link
 * ninebark.deploy.admin.status.StatusEvaluation}.
 */
package ninebark.deploy.admin.status;
