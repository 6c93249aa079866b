package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Passes requests to the writer thread of a disk, and waits until all are done. */
interface DiskWriter {
  interface Call<T> {
    T get() throws IOException;
  }

  void perform(List<ShardStore.RequestMaker> makers) throws IOException;

  default void run(WriteRequest.Action action) throws IOException {
    perform(List.of(completion -> new WriteRequest.Task(action, completion)));
  }

  default <T> T call(Call<T> call) throws IOException {
    var result = new ArrayList<T>();
    run(() -> result.add(call.get()));
    return result.getFirst();
  }
}
