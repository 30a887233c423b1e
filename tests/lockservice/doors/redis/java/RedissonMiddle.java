// The stories of RedissonOld, and scenes for what Redisson 3.32 has besides.

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.time.Duration;
import java.util.List;
import org.redisson.api.RFencedLock;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RSemaphore;
import org.redisson.api.RedissonClient;

public final class RedissonMiddle {
  public static void main(String[] arguments) { RedissonOld.tell(RedissonMiddle.class, arguments); }

  static void answers() {
    RedissonOld.answers();
    RedissonOld.startScenesOf("fenced", RedissonClient::getFencedLock);
    Scene.start("tokens", RedissonMiddle::tokensGrow);
    Scene.start("{braces} tokens", RedissonMiddle::tokensGrow);
    Scene.start("semaphore with a time", RedissonMiddle::aSemaphoreEnds);
    Scene.start("several permits", RedissonMiddle::severalPermitsAtOnce);
  }

  static void tokensGrow(Scene scene) {
    RFencedLock lock = RedissonOld.ours.getFencedLock(scene.name);
    RFencedLock rival = RedissonOld.theirs.getFencedLock(scene.name);
    scene.say("at first", lock.getToken());
    Long first = lock.lockAndGetToken();
    scene.say("another client reads it", first.equals(rival.getToken()));
    // This call throws if its time ends before Redisson has subscribed.
    scene.say("another client waits", rival.tryLockAndGetToken(5, SECONDS));
    Long again = lock.lockAndGetToken();
    scene.say("a re-entry has the same", again.equals(first));
    lock.unlock();
    lock.unlock();
    scene.say("a free lock shows the last", again.equals(lock.getToken()));
    scene.say("the next is greater", rival.tryLockAndGetToken(10, 100, SECONDS) > again);
  }

  static void aSemaphoreEnds(Scene scene) throws Exception {
    RSemaphore semaphore = RedissonOld.ours.getSemaphore(scene.name);
    scene.say("set", semaphore.trySetPermits(2, Duration.ofSeconds(6)));
    scene.say("set again", semaphore.trySetPermits(3, Duration.ofSeconds(100)));
    scene.say("one of two", List.of(semaphore.tryAcquire(Duration.ofSeconds(1)), semaphore.availablePermits()));
    scene.sayTime("time", semaphore.remainTimeToLive());
    Scene.await("the semaphore to end", () -> !semaphore.isExists());
    scene.say("afterwards", List.of(semaphore.availablePermits(), semaphore.trySetPermits(1)));
  }

  static void severalPermitsAtOnce(Scene scene) throws Exception {
    RPermitExpirableSemaphore semaphore = RedissonOld.ours.getPermitExpirableSemaphore(scene.name);
    semaphore.setPermits(5);
    List<String> three = semaphore.acquire(3, 100, SECONDS);
    sayCounts(scene, "with three", semaphore);
    scene.say("three more", semaphore.tryAcquire(3));
    scene.say("three more with a wait", semaphore.tryAcquire(3, 200, 100_000, MILLISECONDS));
    semaphore.setPermits(2);
    sayCounts(scene, "after lowering", semaphore);
    scene.say("one more", semaphore.tryAcquire());
    semaphore.release(three.subList(0, 2));
    sayCounts(scene, "after two releases", semaphore);
    scene.say("released of a list with one held", semaphore.tryRelease(three));
    sayCounts(scene, "after that", semaphore);
    semaphore.tryRelease(three.get(2));
    semaphore.setPermits(100);
    List<String> many = semaphore.acquire(64);
    sayCounts(scene, "with many", semaphore);
    scene.say("released of many", semaphore.tryRelease(many));
    scene.sayFailure("65 at once", () -> semaphore.tryAcquire(65));
  }

  static void sayCounts(Scene scene, String when, RPermitExpirableSemaphore semaphore) {
    scene.say("all, acquired and available " + when,
        List.of(semaphore.getPermits(), semaphore.acquiredPermits(), semaphore.availablePermits()));
  }

  // The test checks the token of a grant that is over, and that of the next one.
  static void fenced() throws Exception {
    RFencedLock lock = RedissonOld.ours.getFencedLock("app/" + ProcessHandle.current().pid());
    Long former = lock.lockAndGetToken();
    lock.unlock();
    Scene.letTheTestAct(lock.getName(), former, lock.lockAndGetToken());
    lock.unlock();
  }
}
