/** Tests of metrics, alerts, traces and explanations. */
package ninebark.deploy.monitoring;
