;; The loops that decode segments. `npm run kernels` assembles them into kernel-bytes.ts.
;;
;; Parameters are addresses in the workspace, and counts of elements. A loop handles several elements at a time, and at
;; least one group even for a count of 0, so it may read and write up to 256 bytes beyond its arrays.
(module
  (import "workspace" "memory" (memory 1))

  ;; Reverses `packBits`. Each of the 32 rows has `lanes` values, and `width` is from 1 to 32.
  (func (export "unpack") (param $words i32) (param $lanes i32) (param $width i32) (param $base i32) (param $to i32)
    (local $rowBytes i32) (local $bit i32) (local $shift i32) (local $low i32) (local $high i32) (local $i i32)
    (local $mask v128)
    (local.set $rowBytes (i32.shl (local.get $lanes) (i32.const 2)))
    (local.set $mask (i32x4.splat (i32.shr_u (i32.const -1) (i32.sub (i32.const 32) (local.get $width)))))
    (loop $rows
      (local.set $shift (i32.and (local.get $bit) (i32.const 31)))
      (local.set $low (i32.add (local.get $words) (i32.mul (i32.shr_u (local.get $bit) (i32.const 5)) (local.get $rowBytes))))
      ;; A value that does not continue in the next word is rotated in its own, and the mask removes the extra bits.
      (local.set $high (select
        (i32.add (local.get $low) (local.get $rowBytes))
        (local.get $low)
        (i32.gt_u (i32.add (local.get $shift) (local.get $width)) (i32.const 32))))
      (local.set $i (i32.const 0))
      (loop $values
        (v128.store (i32.add (local.get $to) (local.get $i))
          (i32x4.add (i32x4.splat (local.get $base))
            (v128.and (local.get $mask)
              (v128.or
                (i32x4.shr_u (v128.load (i32.add (local.get $low) (local.get $i))) (local.get $shift))
                (i32x4.shl (v128.load (i32.add (local.get $high) (local.get $i))) (i32.sub (i32.const 32) (local.get $shift)))))))
        (br_if $values (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (local.get $rowBytes))))
      (local.set $to (i32.add (local.get $to) (local.get $rowBytes)))
      (local.set $bit (i32.add (local.get $bit) (local.get $width)))
      (br_if $rows (i32.lt_u (local.get $bit) (i32.shl (local.get $width) (i32.const 5))))))

  ;; Replaces each integer with the sum of itself and those before it.
  (func (export "accumulate") (param $at i32) (param $count i32)
    (local $end i32) (local $sums v128) (local $carry v128) (local $zero v128)
    (local.set $end (i32.add (local.get $at) (i32.shl (local.get $count) (i32.const 2))))
    (loop $values
      (local.set $sums (v128.load (local.get $at)))
      (local.set $sums (i32x4.add (local.get $sums)
        (i8x16.shuffle 12 13 14 15 16 17 18 19 20 21 22 23 24 25 26 27 (local.get $zero) (local.get $sums))))
      (local.set $sums (i32x4.add (local.get $sums)
        (i8x16.shuffle 8 9 10 11 12 13 14 15 16 17 18 19 20 21 22 23 (local.get $zero) (local.get $sums))))
      (local.set $sums (i32x4.add (local.get $sums) (local.get $carry)))
      (v128.store (local.get $at) (local.get $sums))
      (local.set $carry (i8x16.shuffle 12 13 14 15 12 13 14 15 12 13 14 15 12 13 14 15 (local.get $sums) (local.get $sums)))
      (br_if $values (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end)))))

  ;; Replaces each integer x with x * factor + base.
  (func (export "scale") (param $at i32) (param $count i32) (param $factor i32) (param $base i32)
    (local $end i32)
    (local.set $end (i32.add (local.get $at) (i32.shl (local.get $count) (i32.const 2))))
    (loop $values
      (v128.store (local.get $at)
        (i32x4.add (i32x4.mul (v128.load (local.get $at)) (i32x4.splat (local.get $factor))) (i32x4.splat (local.get $base))))
      (br_if $values (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end)))))

  ;; Writes each of `count` integers as often as its length says. There must be at least one run.
  (func (export "expandRuns") (param $values i32) (param $lengths i32) (param $count i32) (param $to i32)
    (local $end i32) (local $value v128)
    (loop $runs
      (local.set $value (v128.load32_splat (local.get $values)))
      (local.set $end (i32.add (local.get $to) (i32.shl (i32.load (local.get $lengths)) (i32.const 2))))
      ;; Most runs need one iteration, which keeps the branch predictable.
      (loop $run
        (v128.store (local.get $to) (local.get $value))
        (v128.store offset=16 (local.get $to) (local.get $value))
        (v128.store offset=32 (local.get $to) (local.get $value))
        (v128.store offset=48 (local.get $to) (local.get $value))
        (br_if $run (i32.lt_u (local.tee $to (i32.add (local.get $to) (i32.const 64))) (local.get $end))))
      (local.set $to (local.get $end))
      (local.set $values (i32.add (local.get $values) (i32.const 4)))
      (local.set $lengths (i32.add (local.get $lengths) (i32.const 4)))
      (br_if $runs (local.tee $count (i32.sub (local.get $count) (i32.const 1))))))

  ;; Sets the integers at `count` positions to 0. Each position is given by its distance from the one before.
  (func (export "clearAt") (param $gaps i32) (param $count i32) (param $to i32)
    (block $done (loop $positions
      (br_if $done (i32.eqz (local.get $count)))
      (local.set $to (i32.add (local.get $to) (i32.shl (i32.load (local.get $gaps)) (i32.const 2))))
      (i32.store (local.get $to) (i32.const 0))
      (local.set $gaps (i32.add (local.get $gaps) (i32.const 4)))
      (local.set $count (i32.sub (local.get $count) (i32.const 1)))
      (br $positions))))

  ;; Sets the bytes at `count` positions to 1, in the same way.
  (func (export "flagAt") (param $gaps i32) (param $count i32) (param $to i32)
    (block $done (loop $positions
      (br_if $done (i32.eqz (local.get $count)))
      (local.set $to (i32.add (local.get $to) (i32.load (local.get $gaps))))
      (i32.store8 (local.get $to) (i32.const 1))
      (local.set $gaps (i32.add (local.get $gaps) (i32.const 4)))
      (local.set $count (i32.sub (local.get $count) (i32.const 1)))
      (br $positions))))

  ;; Computes the doubles (high * 2^32 + low) / factor.
  (func (export "joinDecimals") (param $highs i32) (param $lows i32) (param $count i32) (param $factor f64) (param $to i32)
    (local $i i32) (local $pair v128)
    (loop $values
      (local.set $pair (f64x2.add
        (f64x2.mul
          (f64x2.convert_low_i32x4_s (v128.load (i32.add (local.get $highs) (local.get $i))))
          (v128.const f64x2 0x1p32 0x1p32))
        (f64x2.convert_low_i32x4_s (v128.load (i32.add (local.get $lows) (local.get $i))))))
      (if (f64.ne (local.get $factor) (f64.const 1))
        (then (local.set $pair (f64x2.div (local.get $pair) (f64x2.splat (local.get $factor))))))
      (v128.store (i32.add (local.get $to) (i32.shl (local.get $i) (i32.const 1))) (local.get $pair))
      (br_if $values (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 8))) (i32.shl (local.get $count) (i32.const 2))))))

  ;; Interleaves the halves of doubles.
  (func (export "joinDoubles") (param $highs i32) (param $lows i32) (param $count i32) (param $to i32)
    (local $i i32)
    (loop $values
      (v128.store (i32.add (local.get $to) (i32.shl (local.get $i) (i32.const 1)))
        (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23
          (v128.load (i32.add (local.get $lows) (local.get $i)))
          (v128.load (i32.add (local.get $highs) (local.get $i)))))
      (br_if $values (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 8))) (i32.shl (local.get $count) (i32.const 2))))))

  ;; Decodes an LZ4 block of `size` bytes. It trusts its input, whose checksum has been verified.
  (func (export "decompress") (param $from i32) (param $size i32) (param $to i32)
    (local $end i32) (local $token i32) (local $length i32) (local $byte i32) (local $match i32) (local $i i32)
    (local.set $end (i32.add (local.get $from) (local.get $size)))
    (loop $sequences
      (local.set $token (i32.load8_u (local.get $from)))
      (local.set $from (i32.add (local.get $from) (i32.const 1)))
      (local.set $length (i32.shr_u (local.get $token) (i32.const 4)))
      (if (i32.eq (local.get $length) (i32.const 15)) (then (loop $more
        (local.set $length (i32.add (local.get $length) (local.tee $byte (i32.load8_u (local.get $from)))))
        (local.set $from (i32.add (local.get $from) (i32.const 1)))
        (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (local.set $i (i32.const 0))
      (loop $literals
        (v128.store (i32.add (local.get $to) (local.get $i)) (v128.load (i32.add (local.get $from) (local.get $i))))
        (br_if $literals (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 16))) (local.get $length))))
      (local.set $to (i32.add (local.get $to) (local.get $length)))
      (local.set $from (i32.add (local.get $from) (local.get $length)))
      (if (i32.ge_u (local.get $from) (local.get $end)) (then (return)))
      (local.set $match (i32.sub (local.get $to) (i32.load16_u (local.get $from))))
      (local.set $from (i32.add (local.get $from) (i32.const 2)))
      (local.set $length (i32.add (i32.and (local.get $token) (i32.const 15)) (i32.const 4)))
      ;; A longer length is as likely as not, so its first byte is added without a branch.
      (local.set $i (i32.eq (local.get $length) (i32.const 19)))
      (local.set $byte (i32.mul (i32.load8_u (local.get $from)) (local.get $i)))
      (local.set $length (i32.add (local.get $length) (local.get $byte)))
      (local.set $from (i32.add (local.get $from) (local.get $i)))
      (if (i32.eq (local.get $byte) (i32.const 255)) (then (loop $more
        (local.set $length (i32.add (local.get $length) (local.tee $byte (i32.load8_u (local.get $from)))))
        (local.set $from (i32.add (local.get $from) (i32.const 1)))
        (br_if $more (i32.eq (local.get $byte) (i32.const 255))))))
      (local.set $i (i32.const 0))
      (if (i32.ge_u (i32.sub (local.get $to) (local.get $match)) (i32.const 16))
        (then (loop $far
          (v128.store (i32.add (local.get $to) (local.get $i)) (v128.load (i32.add (local.get $match) (local.get $i))))
          (v128.store offset=16 (i32.add (local.get $to) (local.get $i)) (v128.load offset=16 (i32.add (local.get $match) (local.get $i))))
          (br_if $far (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 32))) (local.get $length)))))
        (else (loop $near
          (i32.store8 (i32.add (local.get $to) (local.get $i)) (i32.load8_u (i32.add (local.get $match) (local.get $i))))
          (br_if $near (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) (local.get $length))))))
      (local.set $to (i32.add (local.get $to) (local.get $length)))
      (br $sequences)))

  ;; Runs the main loop of XXH32 over `size` bytes, a positive multiple of 16. The four accumulators are at `state`.
  (func (export "hashStripes") (param $at i32) (param $size i32) (param $state i32)
    (local $end i32) (local $a i32) (local $b i32) (local $c i32) (local $d i32)
    (local.set $end (i32.add (local.get $at) (local.get $size)))
    (local.set $a (i32.load (local.get $state)))
    (local.set $b (i32.load offset=4 (local.get $state)))
    (local.set $c (i32.load offset=8 (local.get $state)))
    (local.set $d (i32.load offset=12 (local.get $state)))
    (loop $stripes
      (local.set $a (i32.mul (i32.const 0x9e3779b1)
        (i32.rotl (i32.add (local.get $a) (i32.mul (i32.load (local.get $at)) (i32.const 0x85ebca77))) (i32.const 13))))
      (local.set $b (i32.mul (i32.const 0x9e3779b1)
        (i32.rotl (i32.add (local.get $b) (i32.mul (i32.load offset=4 (local.get $at)) (i32.const 0x85ebca77))) (i32.const 13))))
      (local.set $c (i32.mul (i32.const 0x9e3779b1)
        (i32.rotl (i32.add (local.get $c) (i32.mul (i32.load offset=8 (local.get $at)) (i32.const 0x85ebca77))) (i32.const 13))))
      (local.set $d (i32.mul (i32.const 0x9e3779b1)
        (i32.rotl (i32.add (local.get $d) (i32.mul (i32.load offset=12 (local.get $at)) (i32.const 0x85ebca77))) (i32.const 13))))
      (br_if $stripes (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 16))) (local.get $end))))
    (i32.store (local.get $state) (local.get $a))
    (i32.store offset=4 (local.get $state) (local.get $b))
    (i32.store offset=8 (local.get $state) (local.get $c))
    (i32.store offset=12 (local.get $state) (local.get $d))))
