package ninebark.deploy.setup.config;

import java.net.InetSocketAddress;

/** A storage node and the address where it serves its disks. */
public record NodeConfig(String name, InetSocketAddress address) {}
