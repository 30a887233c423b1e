// The stories of RedissonMiddle, and scenes for what Redisson 4.8 has besides.

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import org.redisson.api.RLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;

public final class RedissonNew {
  public static void main(String[] arguments) { RedissonOld.tell(RedissonNew.class, arguments); }

  static void answers() {
    RedissonMiddle.answers();
    startScenesOf("once", RedissonClient::getNonReentrantLock);
    startScenesOf("fair once", RedissonClient::getNonReentrantFairLock);
    Scene.start("release if exists", RedissonNew::aReleaseMakesNoSemaphore);
    Scene.start("lease time", RedissonNew::aPermitTellsItsTime);
  }

  static void fenced() throws Exception { RedissonMiddle.fenced(); }

  static void startScenesOf(String title, RedissonOld.Kind kind) {
    Scene.start(title, scene -> noReentry(scene, kind));
    Scene.start(title + " lease", scene -> RedissonOld.leaseTime(scene, kind));
    Scene.start(title + " turns", scene -> RedissonOld.turns(scene, kind));
  }

  static void noReentry(Scene scene, RedissonOld.Kind kind) {
    RLock lock = kind.apply(RedissonOld.ours, scene.name), rival = kind.apply(RedissonOld.theirs, scene.name);
    lock.lock(100, SECONDS);
    scene.sayFailure("a second lock", lock::lock);
    scene.sayFailure("a second try", lock::tryLock);
    scene.say("count", lock.getHoldCount());
    scene.say("another client tries", rival.tryLock());
    lock.unlock();
    scene.say("locked after one unlock", rival.isLocked());
  }

  static void aReleaseMakesNoSemaphore(Scene scene) {
    RSemaphore semaphore = RedissonOld.ours.getSemaphore(scene.name);
    scene.say("without one", List.of(semaphore.releaseIfExists(2), semaphore.isExists()));
    semaphore.trySetPermits(1);
    scene.say("with one", List.of(semaphore.releaseIfExists(2), semaphore.availablePermits()));
  }

  static void aPermitTellsItsTime(Scene scene) throws Exception {
    RPermitExpirableSemaphore semaphore = RedissonOld.ours.getPermitExpirableSemaphore(scene.name);
    semaphore.trySetPermits(2);
    String endless = semaphore.acquire(), timed = semaphore.acquire(100, SECONDS);
    scene.sayTime("without an end", semaphore.getLeaseTime(endless));
    scene.sayTime("with an end", semaphore.getLeaseTime(timed));
    semaphore.updateLeaseTime(endless, 50, SECONDS);
    scene.sayTime("after it got an end", semaphore.getLeaseTime(endless));
    semaphore.release(timed);
    scene.sayFailure("after its release", () -> semaphore.getLeaseTime(timed));
  }
}
