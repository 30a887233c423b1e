<?php
// Laravel's RedisLock and PhpRedisLock, on php-redis. touring.py says what it does; a worker's number is the
// last argument.

use Illuminate\Cache\PhpRedisLock;
use Illuminate\Cache\RedisLock;
use Illuminate\Redis\Connectors\PhpRedisConnector;

error_reporting(E_ALL & ~E_DEPRECATED);
require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Redis/autoload.php';

function connect(int $port, int $database = 0)
{
    return (new PhpRedisConnector())->connect(['host' => '127.0.0.1', 'port' => $port, 'database' => $database], []);
}

function show(string $what, ...$values): void
{
    echo $what, ' ', json_encode($values), "\n";
}

function tour(int $port, string $key, string $class): void
{
    [$one, $other] = [connect($port, 1), connect($port, 1)];
    [$mine, $theirs] = [new $class($one, $key, 200), new $class($other, $key, 200)];
    show('get', $mine->get(), $theirs->get(), $theirs->release());
    show('owner', $other->get($key) === $mine->owner());
    show('restored elsewhere', (new $class($other, $key, 0, $mine->owner()))->release(), $mine->release());
    show('block', $theirs->block(60, fn () => $mine->get()), $one->exists($key));
    $endless = new $class($one, $key, 0);
    show('without a TTL', $endless->get(), $theirs->get(), $one->ttl($key));
    $endless->forceRelease();
    show('after forceRelease', $theirs->get(), $theirs->release());
}

function work(int $port, string $key, int $worker): void
{
    for ($redis = null;; usleep(random_int(20000, 100000))) {
        try {
            $redis ??= connect($port);
            $lock = $worker === 0 ? new RedisLock($redis, $key, 2) : new PhpRedisLock($redis, $key, 2);
            $asked = hrtime(true) / 1e9;
            $lock->get(function () use ($worker, $asked) {
                $entered = hrtime(true) / 1e9;
                usleep(50000);
                printf("%d %f %f %f\n", $worker, $asked, $entered, hrtime(true) / 1e9);
            });
        } catch (RedisException) {
            $redis = null;
        }
    }
}

[, $mode, $port, $key] = $argv;
if ($mode === 'work') {
    work((int) $port, $key, (int) $argv[4]);
}
tour((int) $port, $key . 'k', RedisLock::class);
tour((int) $port, $key . 'l', PhpRedisLock::class);
