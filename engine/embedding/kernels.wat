;; The distances between two vectors of float32. The first is at address 0 and the second at $size, which is their size in
;; bytes and a positive multiple of 8. Sums are doubles, so they cannot overflow. `npm run kernels` assembles this file.
(module
  (import "workspace" "memory" (memory 1))

  (func $total (param $lanes v128) (result f64)
    (f64.add (f64x2.extract_lane 0 (local.get $lanes)) (f64x2.extract_lane 1 (local.get $lanes))))

  ;; The inner product.
  (func (export "dot") (param $size i32) (result f64)
    (local $at i32) (local $a v128) (local $b v128) (local $sum v128)
    (loop $pairs
      (local.set $a (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $b (f64x2.promote_low_f32x4 (v128.load64_zero (i32.add (local.get $at) (local.get $size)))))
      (local.set $sum (f64x2.add (local.get $sum) (f64x2.mul (local.get $a) (local.get $b))))
      (br_if $pairs (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $size))))
    (call $total (local.get $sum)))

  ;; The Manhattan distance.
  (func (export "l1") (param $size i32) (result f64)
    (local $at i32) (local $a v128) (local $b v128) (local $sum v128)
    (loop $pairs
      (local.set $a (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $b (f64x2.promote_low_f32x4 (v128.load64_zero (i32.add (local.get $at) (local.get $size)))))
      (local.set $sum (f64x2.add (local.get $sum) (f64x2.abs (f64x2.sub (local.get $a) (local.get $b)))))
      (br_if $pairs (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $size))))
    (call $total (local.get $sum)))

  ;; The Euclidean distance.
  (func (export "l2") (param $size i32) (result f64)
    (local $at i32) (local $a v128) (local $b v128) (local $sum v128)
    (loop $pairs
      (local.set $a (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $b (f64x2.promote_low_f32x4 (v128.load64_zero (i32.add (local.get $at) (local.get $size)))))
      (local.set $a (f64x2.sub (local.get $a) (local.get $b)))
      (local.set $sum (f64x2.add (local.get $sum) (f64x2.mul (local.get $a) (local.get $a))))
      (br_if $pairs (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $size))))
    (f64.sqrt (call $total (local.get $sum))))

  ;; The cosine distance, from 0 to 2, or NaN if one of the vectors is zero.
  (func (export "cosine") (param $size i32) (result f64)
    (local $at i32) (local $a v128) (local $b v128) (local $sum v128) (local $aa v128) (local $bb v128)
    (loop $pairs
      (local.set $a (f64x2.promote_low_f32x4 (v128.load64_zero (local.get $at))))
      (local.set $b (f64x2.promote_low_f32x4 (v128.load64_zero (i32.add (local.get $at) (local.get $size)))))
      (local.set $sum (f64x2.add (local.get $sum) (f64x2.mul (local.get $a) (local.get $b))))
      (local.set $aa (f64x2.add (local.get $aa) (f64x2.mul (local.get $a) (local.get $a))))
      (local.set $bb (f64x2.add (local.get $bb) (f64x2.mul (local.get $b) (local.get $b))))
      (br_if $pairs (i32.lt_u (local.tee $at (i32.add (local.get $at) (i32.const 8))) (local.get $size))))
    (f64.sub (f64.const 1) (f64.max (f64.const -1) (f64.min (f64.const 1)
      (f64.div
        (call $total (local.get $sum))
        (f64.sqrt (f64.mul (call $total (local.get $aa)) (call $total (local.get $bb)))))))))
)
