/** Operations on text from outside, all of which take linear time. */
package ninebark.storagenode.text;
