/** Tests of the durability lab and of the benchmarks. */
package ninebark.deploy.lab;
