<?php
// Symfony's Lock with its RedisStore, on php-redis. touring.py says what it does; a worker's number is the last
// argument.

use Symfony\Component\Lock\Exception\ExceptionInterface;
use Symfony\Component\Lock\Key;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

require 'Symfony/Component/Lock/autoload.php';

// A lock is taken with the store's TTL, and then gets its own.
function connect(int $port, float $ttl = 300): LockFactory
{
    $redis = new Redis();
    $redis->connect('127.0.0.1', $port);
    return new LockFactory(new RedisStore($redis, $ttl));
}

function show(string $what, callable ...$calls): void
{
    echo $what;
    foreach ($calls as $call) {
        try {
            echo ' ', json_encode($call());
        } catch (ExceptionInterface $error) {
            echo ' ', get_class($error);
        }
    }
    echo "\n";
}

function tour(int $port, string $name): void
{
    $new = fn (float $ttl = 200) => connect($port)->createLock($name, $ttl, false);
    [$a, $b, $c] = [$new(), $new(), $new()];
    show('acquire', $a->acquire(...), $a->acquire(...), $b->acquire(...), $b->acquireRead(...));
    show('is acquired', $a->isAcquired(...), $b->isAcquired(...));
    show('refresh', fn () => $a->refresh(400), $b->refresh(...));
    show('release as another', $b->release(...), $a->isAcquired(...));
    show('one release for two acquires', $a->release(...), $a->isAcquired(...), $a->release(...));

    show('share', $a->acquireRead(...), $b->acquireRead(...), $b->acquireRead(...), $c->acquire(...));
    show('both read', $a->isAcquired(...), $b->isAcquired(...), $c->isAcquired(...), $b->refresh(...));
    show('promote beside a reader', $a->acquire(...), $a->isAcquired(...));
    show('promote alone', $b->release(...), $a->acquire(...), $b->acquireRead(...));
    show('demote', $a->acquireRead(...), $b->acquireRead(...), $c->acquire(...));
    show('the last reader leaves', $a->release(...), $c->acquire(...), $b->release(...), $c->acquire(...));
    show('release', $c->release(...));

    $key = new Key($name);
    $first = connect($port)->createLockFromKey($key, 200, false);
    show('acquire by a key', $first->acquire(...));
    $handed = connect($port)->createLockFromKey(unserialize(serialize($key)), 200, false);
    show('handed over', $handed->isAcquired(...), $handed->release(...), $first->isAcquired(...));

    $short = $new(1);
    show('after a writer expired', $short->acquire(...), fn () => $a->acquireRead(true), $short->isAcquired(...));
    show('late', $short->refresh(...), $short->release(...), $a->isAcquired(...));
    show('after a reader expired', $short->acquireRead(...), fn () => $a->acquire(true), $short->isAcquired(...));
    show('release', $a->release(...));
}

// The first worker reads, so it excludes the other two as well.
function work(int $port, string $name, int $worker): void
{
    for ($factory = null;; usleep(random_int(20000, 100000))) {
        try {
            $factory ??= connect($port, 2);
            $lock = $factory->createLock($name, 2, false);
            $asked = hrtime(true) / 1e9;
            if ($worker === 0 ? $lock->acquireRead() : $lock->acquire()) {
                $entered = hrtime(true) / 1e9;
                usleep(50000);
                printf("%d %f %f %f\n", $worker, $asked, $entered, hrtime(true) / 1e9);
                $lock->release();
            }
        } catch (RedisException | ExceptionInterface) {
            $factory = null;
        }
    }
}

[, $mode, $port, $key] = $argv;
if ($mode === 'work') {
    work((int) $port, $key, (int) $argv[4]);
}
tour((int) $port, $key);
