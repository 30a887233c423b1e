// The stories of RedissonMiddle, and scenes for what Redisson 4.9 has besides.

import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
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
    Scene.start("lock retimed", scene -> aHolderSetsItsTime(scene, RedissonClient::getLock));
    Scene.start("spin retimed", scene -> aHolderSetsItsTime(scene, RedissonClient::getSpinLock));
    Scene.start("fair retimed", scene -> aHolderSetsItsTime(scene, RedissonClient::getFairLock));
    Scene.start("long wait", RedissonNew::aFairWaiterKeepsItsPlace);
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

  static void aHolderSetsItsTime(Scene scene, RedissonOld.Kind kind) {
    RLock lock = kind.apply(RedissonOld.ours, scene.name), rival = kind.apply(RedissonOld.theirs, scene.name);
    scene.say("of a free lock", lock.updateLeaseTime(Duration.ofSeconds(50)));
    lock.lock(100, SECONDS);
    scene.say("by another client", rival.updateLeaseTime(Duration.ofSeconds(20)));
    for (int seconds : List.of(200, 50)) {
      scene.say("to " + seconds, lock.updateLeaseTime(Duration.ofSeconds(seconds)));
      scene.sayTime("time after " + seconds, lock.remainTimeToLive());
    }
    lock.unlock();
    lock.lock();
    scene.say("in place of the watchdog", lock.setLeaseTimeIfNotSet(Duration.ofSeconds(100)));
    lock.unlock();
  }

  // For longer than a dead waiter keeps its place, at Redis or at the door.
  static void aFairWaiterKeepsItsPlace(Scene scene) throws Exception {
    RLock lock = RedissonOld.ours.getFairLock(scene.name), rival = RedissonOld.theirs.getFairLock(scene.name);
    List<Integer> order = new CopyOnWriteArrayList<>();
    lock.lock(100, SECONDS);
    for (int place : List.of(1, 2)) {
      new Actor().block(() -> {
        rival.lock(100, SECONDS);
        order.add(place);
        rival.unlock();
      });
      if (place == 1) SECONDS.sleep(12);
    }
    lock.unlock();
    Scene.await("both turns", () -> order.size() == 2);
    scene.say("order", order);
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
