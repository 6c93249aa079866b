/** Tests with many objects, many clients or little memory. */
package ninebark.deploy.load;
