package ninebark.deploy.admin.lifecycle;

import java.util.Map;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.s3.backend.Limits;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminPage.Response;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Index;

/** The admin page {@code GET /classes}. */
public final class ClassesPages {
  static final String CLASSES = "/classes";

  private ClassesPages() {}

  public static Map<String, AdminPage> of(
      Index index, AllBuckets buckets, NinebarkConfig config, StorageClasses classes) {
    var settings =
        new ClassUsage.Settings(config.classes(), classes, config.stripes(), Limits.INLINE_BYTES);
    return Map.of(
        CLASSES,
        AdminPage.get(
            AdminAction.GET_STATUS,
            _ -> Response.json(ClassUsage.count(index, buckets, settings))));
  }
}
