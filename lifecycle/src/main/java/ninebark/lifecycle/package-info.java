/**
 * Everything that happens to an object's data after its upload. Despite the name, S3's lifecycle
 * rules are a small part of this module: about two thirds of it are backups, in {@code backup} and
 * {@code archive}.
 *
 * <p>Four packages manage the data on the store's own disks. {@code rules} expires versions and
 * moves them between storage classes, for which {@code access} records the reads of
 * INTELLIGENT_TIERING. {@code pack} re-encodes older data into large stripes and compacts them, and
 * {@code garbage} erases what nothing references any more. Start with {@code GarbageCollector} and
 * {@code LifecycleWorker}.
 *
 * <p>Three packages copy data to another store. {@code archive} is the encrypted format there,
 * {@code backup} keeps a restorable copy of the whole store in it, and {@code tier} uses the same
 * machinery to hold one storage class only there. Start with {@code Manifest} and {@code Backup}.
 *
 * <p>Whenever data moves, a worker first writes the new copy, and then one conditional command
 * replaces the extents in the index. So a crash leaves only an unreferenced copy, and a concurrent
 * write by a client is never overwritten. The module must not know S3's requests or HTTP, and
 * reaches other stores only through a {@code Provider}.
 */
package ninebark.lifecycle;
