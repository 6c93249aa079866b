/**
 * Supplies the values of the condition keys that policies test, such as {@code aws:SourceIp}.
 *
 * <p>{@link ConditionKey} is a table that says for each key which operations have it, and how its
 * value follows from a {@link ConditionSource}, the relevant parts of a request. {@link
 * RequestConditionValues} offers that table to the evaluation of policies. A value is computed only
 * when a condition asks for it, which matters for the {@link ResourceAttributes}, because they may
 * need a query of the index. Start at {@link ConditionKey}.
 */
package ninebark.gateway.s3.condition;
