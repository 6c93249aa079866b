/**
 * Tests of what happens to stored objects over time: rules, packs, tiers and garbage collection.
 */
package ninebark.deploy.lifecycle;
