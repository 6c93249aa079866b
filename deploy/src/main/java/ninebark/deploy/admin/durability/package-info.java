/**
 * The command {@code ninebark durability}. {@link DurabilityCommand} and {@link
 * AvailabilityCommand} take {@link AssumptionOptions assumptions} from the command line, and apply
 * the models of the module {@code erasure} to them, for which they need no server.
 *
 * <p>The nines of a running store, and the page of the lab, come from {@link
 * ninebark.deploy.durability}.
 */
package ninebark.deploy.admin.durability;
